from flask import Flask
from flask_limiter import Limiter
from flask_limiter.util import get_remote_address

import plasmid.limits  # noqa: F401 (registers plasmid://)

app = Flask(__name__)
limiter = Limiter(
    get_remote_address,
    app=app,
    storage_uri="plasmid://shop",  # the name of the cluster
    storage_options={"data_dir": "shop-data"},
)


@app.get("/")
@limiter.limit("100/minute")
def index() -> str:
    return "hello"

from openfeature import api

import plasmid.openfeature

with plasmid.Node.from_env("shop", encoding="json") as node:
    api.set_provider_and_wait(plasmid.openfeature.Provider(node))
    print(api.get_client().get_boolean_value("sale", False))

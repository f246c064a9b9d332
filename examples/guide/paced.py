import time

import plasmid

host = plasmid.Host("sensor", writes_per_minute=600, state=plasmid.LocalState(history=False))

# Another thread runs the rounds, with `initiate` and `receive`.
for reading in range(5):
    host.tick()  # the delay counts from the last tick
    while delay_ms := host.write_delay_ms():
        time.sleep(min(delay_ms, 1000) / 1000)  # the rate can rise meanwhile, so ask again
        host.tick()
    host["level"] = reading

#!/bin/sh
# Like many start scripts, this one passes no signal on.
set -e
python3 server.py
echo 'The server has ended.'

"""The application that gunicorn serves. Like many, it connects to its database at the start, and keeps the connection."""
import time
from os import environ
from pathlib import Path

from redis import Redis, RedisError

# This file stands in for a slow disk.
delay = Path('start-seconds')
if delay.exists():
    time.sleep(float(delay.read_text()))

database = Redis(environ['DB_HOST'], int(environ['DB_PORT']), password=environ.get('DB_PASSWORD'))
database.ping()


def application(_request, respond):
    try:
        database.incr('visits')
        respond('200 OK', [])
    except RedisError:
        respond('503 Service Unavailable', [])
    return [environ['LABEL'].encode()]

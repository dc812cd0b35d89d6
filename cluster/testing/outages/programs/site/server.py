"""A server that knows only its environment."""
import time
from http.server import BaseHTTPRequestHandler
from os import environ
from socketserver import TCPServer
from threading import Semaphore


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with pool:
            self.send_response(200 if environ['BACKEND'] == 'shop' else 502)
            self.end_headers()

    def log_message(self, *_):
        pass


time.sleep(float(environ['WARM_UP_S']))
pool = Semaphore(int(environ['WORKERS']))
TCPServer.allow_reuse_address = True
TCPServer((environ['HOST'], int(environ['PORT'])), Handler).serve_forever()

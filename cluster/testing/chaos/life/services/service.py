"""A service that prints its one setting, and sets up no logging: python3 service.py FOLDER PREFIX"""
import sys

from countersign import Client, CountersignError

folder, prefix = sys.argv[1:]


def show(entries):
    for entry in entries:
        print(f'value={entry.value}', flush=True)


with Client.from_directory(folder) as client:
    while True:
        listing = client.list(prefix)
        show(listing.entries)
        try:
            for batch in client.watch(prefix, listing.revision):
                show(batch.entries)
        except CountersignError as error:
            if error.code != 'COMPACTED':
                raise

"""One change from proposal to receipt, on the example cluster: python3 example.py [FOLDER]"""
import sys
import time
from pathlib import Path

from countersign import Client, Signer, cluster_id_of, verify_receipt

PATH = '/prod/payments/timeout_ms'
folder = Path(sys.argv[1] if len(sys.argv) > 1 else '.countersign')

# The example cluster keeps all keys in one folder. In real life each person has only their own.
alice, bob, carol = (Signer.from_file(name, folder / 'people' / f'{name}.key.pem') for name in ('alice', 'bob', 'carol'))

with Client.from_directory(folder) as client:
    before = client.list('/prod/')

    change = client.propose(alice, 'Raise the payment timeout', {PATH: 2500}, reason='The bank answers slowly')
    print('alice proposed:', change.state)

    # The nodes rate each proposal in a moment. Wait for that, so that the approvers see the risk.
    for _ in range(50):
        if client.review(change.change_id).risk is not None:
            break
        time.sleep(0.1)

    for approver in (bob, carol):
        review = client.review(change.change_id)
        # Show the review to a person, or check it. The approval covers exactly what is in it.
        if review.writes != {PATH: 2500}:
            sys.exit('This is not the change that was agreed on.')
        print(approver.person, 'approved:', client.approve(approver, review).state)

    print('get:', client.get(PATH).value)

    # A service would stay in this loop. It goes on when a node fails.
    for batch in client.watch('/prod/', after_revision=before.revision):
        for entry in batch.entries:
            print('watch:', entry.path, '=', entry.value)
        break

    receipt = client.receipt(change.change_id)

# This needs no cluster, only a genesis.json that you trust.
verified = verify_receipt(receipt, cluster_id_of((folder / 'genesis.json').read_bytes()))
print(f'verified: {verified.title!r} by {verified.author}, approved by', ', '.join(verified.approvers))

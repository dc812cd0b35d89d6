"""The client against the vectors that the nodes are tested with, and what else needs no cluster."""
import base64
import json
import math
import os
import pickle
import queue
import tempfile
import threading
import time
import unittest
from functools import partial
from pathlib import Path
from unittest import mock

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from countersign import DELETED, Client, CountersignError, Sealed, Signer, canonical_json, verify_receipt
from countersign._canonical import decode_canonical
from countersign._ed25519 import is_prime_order, verify_ed25519
from countersign._envelope import digest
from countersign._reporter import Reporter, with_artifact
from countersign._keys import is_signed_by, key_id_of
from countersign._members import Members
from countersign.v1.config_pb2 import WatchResponse

FIXTURES = Path(os.environ.get('COUNTERSIGN_FIXTURES') or Path(__file__).resolve().parents[4] / 'test/fixtures')


def fixture(name):
    return json.loads((FIXTURES / name).read_bytes())


def code_of(function, *arguments):
    try:
        function(*arguments)
    except CountersignError as error:
        return error.code


class Vectors(unittest.TestCase):
    def test_canonical_json(self):
        vectors = fixture('signing.json')
        for each in vectors['values']:
            if each['canonical'] is None:
                self.assertEqual(code_of(canonical_json, json.loads(each['json'])), 'VALUE_NOT_CANONICAL', each)
            else:
                self.assertEqual(canonical_json(json.loads(each['json'])).decode(), each['canonical'])
                self.assertEqual(decode_canonical(each['canonical'].encode()), json.loads(each['json']))
        for data in [*map(str.encode, vectors['notCanonical']), *map(bytes.fromhex, vectors['notUtf8']), b'[' * 100_000]:
            with self.subTest(data[:40]), self.assertRaises(ValueError):
                decode_canonical(data)
        for value in (float('nan'), '\ud800', {'\ud800': 1}, {1: 2}, {1}, b''):
            self.assertEqual(code_of(canonical_json, value), 'VALUE_NOT_CANONICAL', ascii(value))

    def test_digests_and_a_signature(self):
        vectors = fixture('signing.json')
        for each in vectors['digests']:
            self.assertEqual(digest(each['word'], each['body'].encode()), each['digest'])
        message = vectors['message']
        signer = Signer(message['person'], Ed25519PrivateKey.from_private_bytes(bytes.fromhex(message['seed'])))
        envelope = signer._sign(message['word'], json.loads(message['body']))
        self.assertEqual((envelope.body.decode(), envelope.signature.hex()), (message['body'], message['signature']))

    def test_ed25519(self):
        for each in fixture('ed25519.json'):
            key, message, signature = (bytes.fromhex(each[name]) for name in ('publicKey', 'message', 'signature'))
            self.assertEqual(verify_ed25519(key, message, signature), each['isValid'], each['name'])
            self.assertEqual(is_prime_order(key), each['isKey'], each['name'])

    def test_passkeys_and_security_keys(self):
        vectors = fixture('authenticators.json')
        for each in vectors['keys']:
            self.assertEqual(key_id_of(each['key']), each['keyId'], each['name'])
        for each in vectors['signatures']:
            message, signature = bytes.fromhex(each['message']), bytes.fromhex(each['signature'])
            self.assertEqual(is_signed_by(each['key'], message, signature), each['isValid'], each['name'])

    def test_receipts(self):
        """The cases are described in test/system/clients/receipt-verdict.ts."""
        files = filter(None, [FIXTURES / 'receipts.ndjson', os.environ.get('COUNTERSIGN_MORE_RECEIPTS')])
        for case in (json.loads(line) for file in files for line in Path(file).read_bytes().splitlines()):
            with self.subTest(case['name']):
                try:
                    change = verify_receipt(case['receipt'].encode(), case['clusterId'])
                except CountersignError as error:
                    self.assertEqual(error.code, case.get('code', error.code))
                    self.assertTrue(case['proves'] is None or 'code' in case or 'isOdd' in case, error)
                else:
                    self.assertNotIn('code', case.keys())
                    self.assertEqual(canonical_json(proven(change)), canonical_json(case['proves']))
                    strict = partial(verify_receipt, require_lineage=True)
                    expected = None if change.keys_from == 'genesis' else 'PROOF_UNDECIDED'
                    self.assertEqual(code_of(strict, case['receipt'].encode(), case['clusterId']), expected)
                    refusing = partial(verify_receipt, refuse_standing=True)
                    expected = 'PROOF_UNDECIDED' if 'restsOnUse' in case else expected
                    self.assertEqual(code_of(refusing, case['receipt'].encode(), case['clusterId']), expected)


def proven(change):
    def contents(writes):
        return {
            path: 'deleted' if value is DELETED else {'sealed': value.ciphertext} if isinstance(value, Sealed) else {'value': value}
            for path, value in writes.items()
        }

    standing, temporary = change.standing, change.temporary
    facts = {
        'changeId': change.change_id, 'title': change.title, 'author': change.author, 'approvers': change.approvers,
        'index': change.index, 'at': change.at, 'writes': contents(change.writes), 'ratifiedBy': change.ratified_by,
        'rollback': change.rollback and {'index': change.rollback.index, 'writes': contents(change.rollback.writes)},
        'keysFrom': change.keys_from,
        **({'undoneBy': {'changeId': change.undone_by.change_id, 'index': change.undone_by.index}} if change.undone_by else {}),
    }
    if standing:
        facts['standing'] = {'name': standing.name, 'changeId': standing.change_id, 'approvers': standing.approvers, 'until': standing.until}
    if temporary:
        facts['temporary'] = {'lastsMs': temporary.lasts_ms, 'until': temporary.until, 'endedAt': temporary.ended_at}
    if change.rollback and change.rollback.is_end:
        facts['rollback']['isEnd'] = True
    return facts


class WithoutNodes(unittest.TestCase):
    def test_reports_outlast_clock_jumps_and_are_never_dated_into_the_future(self):
        real_ns, year_ms = time.time_ns, 365 * 86_400_000
        for years in ([(0, 0), (2, 0), (-2, 0), (0, 0)], [(2, 0), (0, 0)], [(0, 0), (2, 2), (0, 0)], [(0, 2), (2, 2)]):
            (own, server), latest, outcomes = years[0], {}, queue.Queue()

            def send(body, _within):
                now = real_ns() // 10**6 + server * year_ms
                if abs(body['at'] - now) > 60_000:
                    raise CountersignError('REPORT_UNTIMELY', '', {'serverTimeMs': now})
                if body['at'] <= latest.get(body['source'], 0):
                    raise CountersignError('REPORT_REPLAYED', '')
                latest[body['source']] = body['at']
                outcomes.put('taken')

            with mock.patch('time.time_ns', lambda: real_ns() + own * year_ms * 10**6), \
                    mock.patch('logging.Logger.warning', lambda *_: outcomes.put('refused')):
                reporter = Reporter(send, {}, 1, 600, lambda: False)
                self.assertEqual(outcomes.get(timeout=60), 'refused' if server > own else 'taken', years)
                for own, server in years[1:]:
                    reporter.healthy()
                    self.assertEqual(outcomes.get(timeout=60), 'taken', years)
                reporter.close()

    def test_an_artifact_is_printable_and_keeps_its_end(self):
        self.assertEqual(with_artifact({}, 'x' * 5000 + '\x1b:1.4\n'), {'artifact': 'x' * 251 + '?:1.4'})
        self.assertEqual(with_artifact({}, ' '), {})

    def test_a_watch_that_breaks_within_a_revision_delivers_each_change_once(self):
        asked = []

        def stream(request):
            for messages in (
                [{'started': {'revision': 3}}, {'batch': {'revision': 5, 'change_id': 'a', 'more': True}}],
                [{'started': {'revision': 3}}, {'batch': {'revision': 5, 'change_id': 'a', 'more': True}},
                 {'batch': {'revision': 5, 'change_id': 'b'}}, {'progress': {'revision': 7}}],
                [{'started': {'revision': 4}}, {'batch': {'revision': 5, 'change_id': 'b'}}, {},
                 {'batch': {'revision': 8, 'change_id': 'a'}}],
            ):
                asked.append(request().after_revision if request().HasField('after_revision') else None)
                yield from (WatchResponse(**each) for each in messages)

        with Client(['127.0.0.1:1'], ca=b'', cluster_id='') as client, mock.patch.object(client._nodes, 'watch', stream):
            self.assertEqual([(each.revision, each.change_id) for each in client.watch('/')], [(5, 'a'), (5, 'b'), (8, 'a')])
        self.assertEqual(asked, [None, 3, 7])

    def test_bad_files_are_named(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(code_of(Client.from_directory, folder), 'INPUT_INVALID')
            key = Path(folder, 'key.pem')
            self.assertEqual(code_of(Signer.from_file, 'ana', key), 'KEY_FILE')
            der = bytes.fromhex('302e020100300506032b657004220420') + bytes(32)
            key.write_bytes(b'-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n' % base64.b64encode(der))
            key.chmod(0o644)
            with self.assertRaisesRegex(CountersignError, 'chmod 600'):
                Signer.from_file('ana', key)
            Path(folder, '..2026').mkdir()
            Path(folder, '..data').symlink_to('..2026')
            mounted = Path(folder, '..data', 'key.pem')
            os.link(key, mounted)
            self.assertEqual(Signer.from_file('ana', mounted).person, 'ana', 'a Kubernetes Secret')
            key.chmod(0o664)
            self.assertEqual(code_of(Signer.from_file, 'ana', mounted), 'KEY_FILE')
            key.chmod(0o600)
            self.assertEqual(Signer.from_file('ana', key).person, 'ana')
            key.write_text('no key')
            self.assertEqual(code_of(Signer.from_file, 'ana', key), 'KEY_FILE')

    def test_no_chance_to_ask_for_the_members_is_missed(self):
        asked, may_answer, unreachable = queue.Queue(), threading.Event(), CountersignError('UNREACHABLE', 'Gone.')

        def ask(address, *_):
            asked.put(address)
            may_answer.wait()
            raise unreachable

        members = Members(['a:1', 'b:1', 'c:1'], b'', '', ask)
        # No regular question is due.
        members._asked_at = math.inf
        members.refresh('c:1')
        members.refresh('a:1', unreachable)
        members.refresh('b:1')
        # These come while b:1 has not answered.
        removed = CountersignError('NODE_ISOLATED', 'Removed.', {'removed': True})
        members.refresh('c:1', removed)
        members.refresh('c:1', removed)
        members.refresh('a:1')
        may_answer.set()
        self.assertEqual([asked.get(timeout=60) for _ in range(3)], ['b:1', 'c:1', 'a:1'])

    def test_errors_and_values_can_go_to_another_process(self):
        error, value = pickle.loads(pickle.dumps((CountersignError('BUSY', 'Wait.'), DELETED)))
        self.assertEqual((str(error), value), ('Wait. (BUSY)', DELETED))


if __name__ == '__main__':
    unittest.main()

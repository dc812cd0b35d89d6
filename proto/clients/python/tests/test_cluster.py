"""The client against the cluster that `npm test -- test/system/python` starts (test/system/clients/test-cluster.ts)."""
import itertools
import json
import math
import os
import queue
import shutil
import socket
import tempfile
import threading
import time
import unittest
import urllib.request
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from countersign import DELETED, Client, CountersignError, Sealed, Signer, verify_receipt
from countersign._folder import Folder
from countersign._learn import learn
from countersign._review import review_of
from countersign.v1 import config_pb2

FOLDER, FAULTS = Path(os.environ.get('COUNTERSIGN_DIR', '')), os.environ.get('COUNTERSIGN_FAULTS')
WAIT_SECONDS = 90


def fault(name):
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f'{FAULTS}/{name}', b'', WAIT_SECONDS).close()


@unittest.skipUnless(FAULTS, 'needs the cluster of `npm test -- test/system/python`')
class Cluster(unittest.TestCase):
    def setUp(self):
        self.client = self.connect()
        self.alice, self.bob, self.carol = (
            Signer.from_file(name, FOLDER / 'people' / f'{name}.key.pem') for name in ('alice', 'bob', 'carol'))

    def connect(self, **options):
        client = Client.from_directory(FOLDER, timeout=WAIT_SECONDS, **options)
        self.addCleanup(client.close)
        return client

    def proposed(self, writes, **options):
        """The review of a new proposal, once its risk is known. A sealed value gets no report."""
        change_id = self.client.propose(self.alice, 'Try it', writes, **options).change_id
        deadline = time.monotonic() + WAIT_SECONDS
        is_sealed = any(isinstance(each, Sealed) for each in writes.values())
        while (review := self.client.review(change_id)).risk is None and not is_sealed:
            self.assertLess(time.monotonic(), deadline, 'no risk report')
            time.sleep(0.05)
        return review

    def activated(self, writes):
        change_id = self.proposed(writes).change_id
        states = [self.client.approve(each, self.client.review(change_id)).state for each in (self.bob, self.carol)]
        self.assertEqual(states, ['OPEN', 'ACTIVE'])
        return change_id

    @contextmanager
    def refused(self, code):
        with self.assertRaises(CountersignError) as caught:
            yield caught
        self.assertEqual(caught.exception.code, code, caught.exception)

    def test_values_of_every_kind_arrive_as_they_were_proposed(self):
        writes = {
            '/prod/kinds/json': {'10': None, '9': [0.5, 1e-7, True], '\U0001f600': 'é\n', '\ufb33': 2**53 - 1},
            '/prod/kinds/long': 'x' * 50_000,
            '/prod/kinds/null': None,
            '/prod/kinds/sealed': Sealed('AAAA', 'vault'),
        }
        change_id = self.activated(writes)
        self.assertEqual(self.client.review(change_id).writes, writes)
        self.assertEqual({each.path: each.value for each in self.client.list('/prod/kinds/').entries}, writes)
        verified, entry = verify_receipt(self.client.receipt(change_id), self.client.cluster_id), self.client.get('/prod/kinds/long')
        self.assertEqual((verified.writes, verified.approvers), (writes, ['bob', 'carol']))
        self.assertEqual(verified.keys_from, 'genesis')
        self.assertEqual((entry.value, entry.change_id, entry.mod_revision), (writes[entry.path], change_id, verified.index))

    def test_a_unit_reports_what_it_has_applied(self):
        unit = self.connect(read_as=self.alice, reader='shop-1', labels={'zone': 'b', 'region': 'eu'})
        empty = unit.list('/prod/reported/')
        change_id = self.activated({'/prod/reported/a': 1})

        def until(*expected):
            request, deadline = config_pb2.AdoptionRequest(change_ids=[change_id]), time.monotonic() + WAIT_SECONDS
            while True:
                [adoption] = self.client._nodes.call('Config/Adoption', request, config_pb2.AdoptionResponse).adoptions
                found = (adoption.units, adoption.applied, [(each.state, each.why) for each in adoption.stragglers])
                if found == expected:
                    return
                self.assertLess(time.monotonic(), deadline, found)
                time.sleep(0.05)

        with mock.patch.dict(os.environ, COUNTERSIGN_ARTIFACT='x' * 5000 + '\x1b\U0001f600:1.4\n'):
            reporter = unit.reporter('/prod/reported/', every=10)
        self.assertEqual(reporter._body(False)['units'][0]['artifact'], 'x' * 250 + '??:1.4')
        with self.assertLogs('countersign', 'WARNING'):
            reporter.refused(empty.revision, 'a is not set')
        self.assertNotIn('problem', reporter._body(False)['units'][0])
        revision = unit.get('/prod/reported/a').mod_revision
        reporter.refused(revision, 'x' + 'é' * 300)
        until(1, 0, [('refused', 'x' + 'é' * 249)])
        reporter.applied(revision)
        reporter.failing('no database')
        until(1, 0, [('failing', 'no database')])
        reporter.healthy()
        until(1, 1, [])
        reporter.close()
        until(0, 0, [])
        with self.refused('INPUT_INVALID'):
            self.client.reporter('/prod/')

    def test_a_deletion_and_a_stale_base(self):
        self.activated({'/prod/gone': 1})
        entry = self.client.get('/prod/gone')
        with self.refused('STALE_BASE'):
            self.client.propose(self.alice, 'Late', {entry.path: 2}, base={entry.path: 0})
        self.activated({entry.path: DELETED})
        self.assertIs(next(self.client.watch(entry.path, entry.mod_revision)).entries[0].value, DELETED)
        with self.refused('UNKNOWN_PATH'):
            self.client.get(entry.path)

    def test_an_approval_covers_only_what_was_reviewed(self):
        first = self.proposed({'/prod/revised': 1})
        with self.refused('SELF_APPROVAL'):
            self.client.approve(self.alice, first)
        with self.refused('INPUT_INVALID'):
            self.client.approve(self.bob, first.change_id)
        second = self.proposed(
            {'/prod/revised': 1000}, fields={'changeId': first.change_id, 'revision': 2, 'previousDigest': first.content_digest})
        with self.refused('WRONG_REVISION'):
            self.client.approve(self.bob, first)
        self.assertEqual(self.client.approve(self.carol, second).state, 'OPEN')

    def test_required_stages_are_filled_in(self):
        stages = [{'share': 10, 'bake': '5m'}, {'share': 100, 'bake': '15m'}]
        self.activated({'/sys/policies/staged': {'format': 1, 'rules': [{'id': 'staged', 'paths': ['/prod/staged'], 'stages': stages}]}})
        self.assertEqual(self.proposed({'/prod/staged': 1}).proposal['stages'], stages)
        with self.refused('STAGES_REQUIRED'):
            self.client.propose(self.alice, 'Bold', {'/prod/staged': 1}, fields={'stages': stages[1:]})

    def test_one_person_uses_a_standing_approval_extends_the_use_and_it_ends(self):
        client, path, long = self.client, '/prod/routine/level', 'x' * 9000
        self.activated({path: 'info'})
        approval = self.activated({'/sys/standing/levels': {
            'people': ['carol'], 'groups': [], 'until': time.time_ns() // 10**6 + 86_400_000, 'perDay': 10, 'stages': 'none',
            'choices': [[{'path': path, 'values': ['debug', long]}]],
        }})
        batches = client.watch(path, client.get(path).mod_revision)

        def chosen(value, lasts):
            return client.propose(self.carol, 'Look closer', {path: value}, standing='levels', lasts=lasts).change_id

        def arrives(change_id, value):
            """The verified receipt of the next write."""
            [entry] = next(batches).entries
            self.assertEqual((entry.change_id, entry.value), (change_id, value))
            return verify_receipt(client.receipt(change_id), client.cluster_id)

        with self.refused('NOT_COVERED'):
            chosen('trace', '1h')
        use = arrives(chosen('debug', '1h'), 'debug')
        self.assertEqual((use.approvers, use.standing.change_id, use.standing.approvers), ([], approval, ['bob', 'carol']))
        self.assertEqual((use.temporary.lasts_ms, use.index), (3_600_000, client.get(path).mod_revision))
        with self.refused('PROOF_UNDECIDED'):
            verify_receipt(client.receipt(use.change_id), client.cluster_id, refuse_standing=True)

        extension = arrives(chosen('debug', '2h'), 'debug').change_id
        client.withdraw(self.carol, client.review(extension))
        end = arrives(extension, 'info').rollback
        self.assertEqual((end.is_end, end.writes, end.index), (True, {path: 'info'}, client.get(path).mod_revision))

        brief = arrives(chosen(long, '1s'), long).change_id
        self.assertTrue(arrives(brief, 'info').rollback.is_end)
        client.reject(self.bob, client.review(approval), 'Enough')
        with self.refused('SUSPENDED'):
            chosen('debug', '1h')
        batches.close()

    def test_reasons_and_rejections(self):
        review = self.proposed({'/prod/rejected': 1}, reason='Why not')
        self.assertEqual((review.author, review.reason), ('alice', 'Why not'))
        self.client.reject(self.bob, review, 'Too high')
        self.assertEqual(self.client.review(review.change_id).rejections, {'bob': 'Too high'})
        with self.refused('NOT_AN_AUTHOR'):
            self.client.withdraw(self.bob, review)
        self.assertEqual(self.client.withdraw(self.alice, review, 'Bob is right').state, 'WITHDRAWN')
        with self.refused('NOT_OPEN'):
            self.client.approve(self.carol, review)

    def test_who_requested_a_change_cannot_approve_it(self):
        path = '/sys/people/bob'
        self.activated({path: {**self.client.get(path).value, 'accounts': ['github:bob']}})
        with self.refused('INPUT_INVALID'):
            self.client.propose(self.alice, 'No list', {'/prod/requested': 1}, requested_by='github:bob')
        # The example cluster has nobody to take the place of bob.
        with self.refused('POLICY_UNSATISFIABLE'):
            self.client.propose(self.alice, 'For bob', {'/prod/requested': 1}, requested_by=['GitHub:Bob'])
        review = self.proposed({'/prod/requested': 1}, requested_by=['gitlab:zoe', 'github:Zoe', 'github:zoe'])
        self.assertEqual(review.proposal['requestedBy'], ['github:zoe', 'gitlab:zoe'])
        for each in (self.bob, self.carol):
            self.client.approve(each, review)
        change = self.client._change(review.change_id)
        seen = json.loads(change.decisions[0].message.envelope.body)['seen']
        self.assertEqual(seen, {'size': change.challenge.size, 'root': change.challenge.root})
        receipt = self.client.receipt(review.change_id, lineage=True)
        self.assertEqual(len(json.loads(receipt)['lineage']['before']), 1)
        self.assertEqual(verify_receipt(receipt, self.client.cluster_id, require_lineage=True).approvers, ['bob', 'carol'])

    def test_a_key_without_budget_is_refused_for_certain(self):
        with self.refused('RATE_LIMITED') as caught:
            for n in range(10):
                self.client.propose(self.carol, 'Large', {f'/prod/large/{n}': 'x' * 900_000})
        self.assertGreater(caught.exception.details['retryAfterMs'], 1000 * WAIT_SECONDS)

    def test_a_node_that_lies_gets_no_review(self):
        change_id, other_id = (self.proposed({f'/prod/lie/{n}': 'x' * 10_000}).change_id for n in (1, 2))
        other = self.client._change(other_id)

        def replace(message, field, old, new):
            setattr(message, field, getattr(message, field).replace(old, new))

        for code, lie in (
            ('CONTENT_MISMATCH', lambda change: change.CopyFrom(other)),
            ('CONTENT_MISMATCH', lambda change: change.ClearField('revisions')),
            ('CONTENT_MISMATCH', lambda change: replace(change.revisions[0].message.envelope, 'body', b'Try', b'Fry')),
            ('CONTENT_MISMATCH', lambda change: change.revisions[0].message.ClearField('detached')),
            ('RULES_CHANGED', lambda change: replace(change, 'rules_json', b'"count":2', b'"count":9')),
            ('RISK_CHANGED', lambda change: change.ClearField('reports')),
            ('RISK_CHANGED', lambda change: change.MergeFrom(type(other)(reports=other.reports, risk_digest=other.risk_digest))),
        ):
            change = self.client._change(change_id)
            lie(change)
            with self.refused(code):
                review_of(change, self.client.cluster_id, change_id)
        with self.refused('WRONG_CLUSTER'):
            review_of(other, 'ab' * 32, other_id)

    def test_restricted_paths_need_a_reader(self):
        self.activated({'/prod/closed/a': 1})
        self.activated({'/sys/readers/closed': {'paths': ['/prod/closed/**'], 'people': ['bob'], 'groups': []}})
        with self.refused('TOKEN_NEEDED'):
            self.client.get('/prod/closed/a')
        as_bob = self.connect(read_as=self.bob, reader='shop-1')
        self.assertEqual(as_bob.get('/prod/closed/a').value, 1)
        self.assertEqual(next(as_bob.watch('/prod/closed/', 0)).entries[0].value, 1)

    def test_one_address_leads_to_the_leader_and_none_is_an_error(self):
        options = {'ca': (FOLDER / 'ca.pem').read_bytes(), 'cluster_id': self.client.cluster_id}
        for node in json.loads((FOLDER / 'cluster.json').read_bytes())['nodes']:
            with Client([node['client']], **options) as client:
                self.assertEqual(client.get('/sys/people/bob').value['id'], 'bob')
        with self.refused('CANCELLED'):
            client.get('/sys/people/bob')
        with socket.socket() as deaf:
            deaf.bind(('127.0.0.1', 0))
            with Client([f'127.0.0.1:{deaf.getsockname()[1]}'], timeout=0.2, **options) as client:
                with self.refused('UNREACHABLE'):
                    client.get('/sys/people/bob')
                with self.refused('UNREACHABLE'):
                    next(client.watch('/'))

    def test_the_node_that_answers_after_a_failure_is_asked_for_the_members(self):
        addresses = [*Folder.read(FOLDER).nodes]
        gone = addresses[0].replace(':7200', ':7201')
        options = {'ca': (FOLDER / 'ca.pem').read_bytes(), 'cluster_id': self.client.cluster_id, 'timeout': WAIT_SECONDS}
        # Two of the three only name the leader, which the client does not know yet.
        for address in addresses:
            with Client([gone, address], **options) as client:
                members, deadline = client._nodes.members, time.monotonic() + WAIT_SECONDS
                # No regular question is due, and a question to the next in turn finds nobody.
                members._asked_at, members._turns = math.inf, itertools.repeat(gone)
                client.get('/sys/people/bob')
                while not members.known.keys() >= {*addresses}:
                    self.assertLess(time.monotonic(), deadline, f'it has learned no other node from {address}')
                    time.sleep(0.05)

    def test_members_are_learned_only_with_proof(self):
        members, other_id = Folder.read(FOLDER).nodes, self.activated({'/prod/no-node': 1})
        first, second, third = members

        def learned(known, method='', lie=None):
            def ask(address, node_id, called, *rest):
                answer = self.client._nodes.ask(address, node_id, called, *rest)
                if called == method:
                    lie(answer)
                return answer
            return learn(ask, self.client.cluster_id, known)

        def swap(files):
            for each in files.members:
                each.client = {second: third, third: second}.get(each.client, each.client)

        self.assertEqual(learned({first: ''}), members)
        for method, lie in (
            ('Invitations/GetFiles', swap),
            ('Invitations/GetFiles', lambda files: setattr(files, 'genesis', files.genesis.replace('alice', 'alina'))),
            ('Config/Get', lambda found: setattr(found.entry, 'change_id', other_id)),
            ('Cluster/Status', lambda status: setattr(status, 'incarnation', '0' * 32)),
        ):
            self.assertEqual(learned({first: ''}, method, lie), {first: 'node-1'}, method)
        as_proxy = learned({first: ''}, 'Invitations/GetFiles', lambda files: setattr(files.members[0], 'client', ''))
        self.assertEqual(as_proxy, {first: ''})
        gone = first.replace(':7200', ':7201')
        self.assertEqual(learned({**members, gone: 'node-9'}), members)
        self.assertEqual(learned({first: 'node-1', gone: 'node-2'}), members)
        self.assertEqual(learned({first: 'node-1', second: 'node-9'}), members)
        alone = {first: 'node-1', gone: 'node-9'}
        self.assertEqual(learned(alone, 'Invitations/GetFiles', swap), alone)

    def test_a_stale_watch_says_so_once_and_rereads_its_folder(self):
        self.activated({'/prod/reread': 1})
        folder, good = Path(tempfile.mkdtemp()), json.loads((FOLDER / 'cluster.json').read_bytes())
        self.addCleanup(shutil.rmtree, folder)
        shutil.copy(FOLDER / 'ca.pem', folder)
        write = (folder / 'cluster.json').write_text
        write(json.dumps(good).replace(':7200', ':7201'))
        before, lines = Folder.read(folder), queue.Queue()
        with (Client.from_directory(folder, timeout=WAIT_SECONDS) as client,
              mock.patch('countersign._freshness._log.warning', lambda text, *parts: 'resumes' in text or lines.put(text % parts))):
            threading.Thread(target=lambda: [lines.put(each.entries[0].path) for each in client.watch('/prod/reread', 0)]).start()
            self.assertRegex(lines.get(timeout=WAIT_SECONDS), r'^Cannot follow the cluster\..*cluster\.json\. \(UNREACHABLE\)$')
            for ignored in ({'clusterId': 'ab' * 32}, {'restores': ['drill:' + 'ab' * 32]}, {'nodes': []}, {'nodes': 3}):
                write(json.dumps(good | ignored))
                self.assertIs(before.reread(), before)
            write(json.dumps(good))
            self.assertEqual([lines.get(timeout=WAIT_SECONDS) for _ in range(2)], ['/prod/reread', 'Following the cluster again.'])

    def test_a_watch_leaves_an_upstream_that_is_behind_and_any_after_a_while(self):
        for stale, stay in (('UNPROVEN', 300), ('', 0)):
            asked = []

            def stream_of(address, *_):
                asked.append(address)
                yield config_pb2.WatchResponse(progress={'stale': stale if len(asked) < 6 else ''}).SerializeToString()
                yield config_pb2.WatchResponse(progress={}).SerializeToString()

            with (mock.patch.object(self.client._nodes, '_stream_of', stream_of), mock.patch('countersign._nodes._STAY_SECONDS', stay),
                  mock.patch('countersign._freshness._log') as log):
                responses = self.client._nodes.watch(config_pb2.WatchRequest)
                for _ in range(7):
                    next(responses)
            self.assertEqual(len(set(asked[:3])), 3)
            said = [each.args[-1] for each in log.warning.call_args_list if 'resumes' not in each.args[0]]
            self.assertEqual(said, ['UNPROVEN', 'Following the cluster again.'] if stale else [])

    def test_a_lost_answer_is_an_unknown_outcome(self):
        call = self.client._nodes.call

        def losing(method, *rest):
            answer = call(method, *rest)
            if method == 'Changes/Propose':
                raise CountersignError('UNREACHABLE', 'No answer.')
            return answer

        with mock.patch.object(self.client._nodes, 'call', losing), self.refused('UNKNOWN_OUTCOME') as caught:
            self.client.propose(self.alice, 'Lost', {'/prod/lost': 1})
        self.assertEqual(self.client.review(caught.exception.details['changeId']).title, 'Lost')

    @mock.patch('countersign._nodes._SILENCE_SECONDS', 4)
    def test_writes_and_a_watch_go_on_while_nodes_fail(self):
        watcher, seen = self.connect(), queue.Queue()
        batches = watcher.watch('/prod/failing/', self.client.list('/prod/failing/').revision)
        thread = threading.Thread(target=lambda: [seen.put(each.change_id) for each in batches], daemon=True)
        thread.start()
        for name in ('kill-watched', 'kill-leader', 'freeze-watched'):
            fault(name)
            try:
                self.assertEqual(self.activated({f'/prod/failing/{name}': 1}), seen.get(timeout=WAIT_SECONDS), name)
            finally:
                fault('heal')
        watcher.close()
        thread.join(WAIT_SECONDS)
        self.assertEqual((thread.is_alive(), seen.qsize()), (False, 0))


if __name__ == '__main__':
    unittest.main()

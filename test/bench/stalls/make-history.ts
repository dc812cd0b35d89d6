/**
 * Gives the nodes of a new example cluster a long history, much faster than through Raft. One state machine applies the
 * history in memory, and each node starts from its snapshot. All signatures are real.
 *
 * It needs much memory, so it runs as its own process: `node make-history.js DIRECTORY SIZE`, where SIZE is JSON.
 */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { composePropose, sign, type SignedMessage } from '../../../src/client/api/index.js'
import { readGenesis } from '../../../src/server/node/membership/identity.js'
import { genesisSnapshotOf, recoverNode } from '../../../src/server/node/recovery/recover-node.js'
import { logIndex, term } from '../../../src/core/raft/index.js'
import { payloadType, signBody, type Json, type Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { createMachine } from '../../../src/domain/queries/machine.js'
import type { Command } from '../../../src/core/state-machine/index.js'
import { initialiseDataDirectory, openStores } from '../../../src/server/storage/index.js'
import { dataFiles } from '../../../src/server/storage/keys.js'
import { progress } from '../command-line.js'
import { approval, rulesDigestOf, withdrawal } from '../messages.js'
import * as large from './large-state.js'
import { readPeople } from './people.js'
import { nextChangeId } from '../../../cluster/testing/harness/change-ids.js'

const [directory = '', sizeText = ''] = process.argv.slice(2)
const size = JSON.parse(sizeText) as large.Size
const { genesis, clusterId } = await readGenesis(path.join(directory, 'genesis.json'))
const people = await readPeople(directory, clusterId)
const folderOf = (node: string): string => path.join(directory, 'nodes', node)
const stampers = new Map<string, Signer>()
for (const { id } of genesis.nodes.slice(0, Math.floor(genesis.nodes.length / 2) + 1)) {
  stampers.set(id, await readKeyFile(path.join(folderOf(id), 'node.key.pem')))
}

const machine = createMachine(genesis, clusterId)
const leaves = [...machine.genesisLeaves()]
const written = new Map<string, number>()
let index = 0
let stateDigest = ''
let rules = ''

function apply(command: Command): void {
  index += 1
  const applied = machine.apply({ index, term: 1, command }, () => true)
  if (applied.result?.kind === 'refused') throw new Error(applied.result.refusal.message)
  leaves.push(...applied.leaves)
  stateDigest = applied.digest
}

const submit = (message: SignedMessage): void => {
  apply({ kind: 'submit', ...message })
}

/** Messages expire at the next tick, so that the state forgets them as it would over months. */
function tick(): void {
  const ms = Math.max(Date.now(), machine.logTime + 1)
  const stamps = [...stampers].map(([node, signer]) => {
    const body = { v: 1, clusterId, node, keyId: signer.keyId, notAfter: ms, ms, lastIndex: index }
    return signBody(payloadType('stamp'), body, signer)
  })
  apply({ kind: 'tick', stamps })
}

function change(
  puts: readonly (readonly [path: string, value: Json])[],
  end: 'active' | 'withdrawn' | 'open' = 'active',
): void {
  // A person may have only 100 open changes, and Alice needs hers for the measurements.
  const author = end === 'open' ? 'carol' : 'alice'
  const signer = people.signers[author]
  const notAfter = machine.logTime
  const composed = composePropose({
    changeId: nextChangeId(),
    clusterId,
    person: author,
    keyId: signer.keyId,
    notAfter,
    title: `Set ${puts[0]?.[0] ?? ''}`,
    ops: puts.map(([path, value]) => ({ action: 'put', path, value })),
    base: puts.map(([path]) => ({ path, modRevision: written.get(path) ?? 0 })),
  })
  const made = { changeId: composed.body.changeId, contentDigest: composed.digest }
  submit(sign(composed, signer))
  if (end === 'withdrawn') submit(withdrawal(people, made, notAfter))
  if (end !== 'active') return
  rules ||= rulesDigestOf(machine.reads.change(made.changeId)?.rules ?? [])
  for (const person of ['bob', 'carol'] as const) {
    submit(approval(people, person, made, rules, notAfter))
  }
  for (const [path] of puts) written.set(path, index)
}

function inChanges(count: number, each: number, put: (n: number) => readonly [string, Json]): void {
  for (let first = 0; first < count; first += each) {
    change(Array.from({ length: Math.min(each, count - first) }, (_, n) => put(first + n)))
    progress(`${first} of ${count} values`)
  }
}

tick()
change([[large.oldPath, 1]])
inChanges(size.values, size.valuesInChange ?? 200, (n) => [large.smallPath(n), large.smallValue(n)])
inChanges(size.largeValues, 10, (n) => [large.largePath(n), large.largeValue(n)])
for (let n = 0; n < size.closedChanges; n += 1) {
  if (n % 200 === 0) {
    tick()
    progress(`${n} of ${size.closedChanges} changes`)
  }
  const target = n % 10 === 0 ? large.busyPath : large.smallPath((n * 7919) % size.values)
  change([[target, n]], n % 4 === 3 ? 'withdrawn' : 'active')
}
for (let n = 0; n < size.openChanges; n += 1) change([[`/prod/open/key-${n}`, n]], 'open')
tick()

progress('writing the data directories')
const snapshot = {
  index: logIndex(index),
  term: term(1),
  configurationIndex: logIndex(0),
  configuration: genesisSnapshotOf(genesis).configuration,
}
const records = [...machine.records()]
let first: string | null = null
for (const { id: nodeId, incarnation } of genesis.nodes) {
  const data = path.join(folderOf(nodeId), 'data')
  const identity = { clusterId, nodeId, incarnation }
  await rm(data, { recursive: true })
  const epoch = { snapshot, stateDigest, records, leaves: first === null ? leaves : [] }
  await initialiseDataDirectory({ ...identity, directory: data, epoch })
  if (first !== null) {
    // The state and the audit log do not contain the node's id, so they can be copied.
    for (const part of [dataFiles.state, dataFiles.auditLog]) {
      await rm(path.join(data, part), { recursive: true, force: true })
      await cp(path.join(first, part), path.join(data, part), { recursive: true })
    }
    continue
  }
  const { snapshots, recovered, ...stores } = await openStores({ directory: data, identity })
  await recoverNode({ genesis, clusterId, ...stores, recovered, snapshotStore: snapshots })
  for (const store of [snapshots, ...Object.values(stores)]) await store.close()
  first = data
}
progress('')

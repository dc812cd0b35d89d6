/** A client backed by one real state machine in this process, without a network or timers. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { decodeGenesis } from '../../src/core/approval/index.js'
import type {
  CountersignClient,
  SignedMessage,
  SubmitResult,
  WatchEvent,
} from '../../src/client/api/index.js'
import { notAfterBy } from '../../src/client/api/signing-time.js'
import { CountersignError } from '../../src/base/errors.js'
import { atOnce } from '../../src/base/steps.js'
import { answerCopies, answerExposures } from '../../src/server/api/answers/index.js'
import { waitingList } from '../../src/server/api/grpc/waiting-list.js'
import {
  differenceOf,
  listStanding,
  timelinePage,
  readForAll,
  type WaitingReader,
} from '../../src/server/api/reading/index.js'
import { createMachine, type Machine } from '../../src/domain/queries/machine.js'
import { payloadType, signBody, verifyStrict } from '../../src/core/signing/index.js'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import { receiptOnDemand } from '../core/audit/receipt/receipts-on-demand.js'

export interface LoneMachine extends CountersignClient {
  readonly machine: Machine
}

/** Creates the machine from the genesis that `init` wrote into `directory`. */
export async function loneMachine(
  directory: string,
  { certifies = true }: { readonly certifies?: boolean } = {},
): Promise<LoneMachine> {
  const decoded = decodeGenesis(await readFile(path.join(directory, 'genesis.json')))
  if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
  const machine = createMachine(decoded.genesis, decoded.clusterId)
  const leaves = [...machine.genesisLeaves()]
  // Tests also apply entries directly, and receipts need the leaves of those too.
  const apply = machine.apply.bind(machine)
  machine.apply = (...given) => {
    const applied = apply(...given)
    leaves.push(...applied.leaves)
    return applied
  }
  // The first leader's no-op is entry 1.
  leaves.push(...machine.skip(1, 1).leaves)
  const keyOf = (node: string, use: string) =>
    readKeyFile(path.join(directory, 'nodes', node, `${use}.key.pem`))
  const revision = (): number => machine.status().appliedIndex

  const submit = (message: SignedMessage): Promise<SubmitResult> => {
    const index = revision() + 1
    const command = { kind: 'submit', ...message } as const
    const { result } = machine.apply({ index, term: 1, command }, verifyStrict)
    if (result?.kind === 'accepted') return Promise.resolve(result)
    if (result === null) return Promise.reject(new Error('a submit has no result'))
    return Promise.reject(
      CountersignError.fromRefusal(machine.reads.explained(command, result.refusal)),
    )
  }
  const read = <T>(value: T | undefined, missing: CountersignError) =>
    value === undefined ? Promise.reject(missing) : Promise.resolve({ value, revision: revision() })
  const unknown = (code: 'UNKNOWN_PATH' | 'UNKNOWN_CHANGE' | 'UNKNOWN_INCIDENT', what: string) =>
    new CountersignError(code, `${what} is unknown`)
  const node: WaitingReader['node'] = {
    present: { ...machine.reads, clusterId: () => decoded.clusterId, revision },
    read: (_consistency, query) =>
      Promise.resolve({ value: query(machine.reads), revision: revision() }),
  }

  return {
    machine,
    addresses: ['lone:1'],
    propose: submit,
    decide: submit,
    comment: submit,
    withdraw: submit,
    activate: submit,
    rollback: submit,
    stage: submit,
    acknowledge: submit,
    attachRisk: submit,
    reportCheck: submit,
    proposeStream: () => ({ submit, end: () => Promise.resolve() }),
    preview: (message) =>
      Promise.resolve({
        value: { ...machine.reads.preview({ kind: 'submit', ...message }, Date.now()), risk: null },
        revision: revision(),
      }),
    getChange: (id, options) =>
      read(
        machine.reads.change(id, options?.asker, 'all', Date.now()),
        unknown('UNKNOWN_CHANGE', id),
      ),
    listChanges: (query) =>
      Promise.resolve({
        value: machine.reads
          .changes({ ...query, limit: query?.limit ?? 1000 })
          .map((row) =>
            query?.withDifference ? { ...row, difference: differenceOf(machine.reads, row) } : row,
          ),
        revision: revision(),
      }),
    async listWaiting({ person, limit = 100 }) {
      const query = { person, limit, ...readForAll }
      const { revision, ...value } = await waitingList({ node, name: '' }, query, Date.now())
      return { value, revision }
    },
    listRelated: (query) =>
      Promise.resolve({ value: machine.reads.related(query), revision: revision() }),
    listStanding: ({ endsUnder } = {}) =>
      Promise.resolve({
        value: {
          ...atOnce(listStanding(() => machine.reads, Date.now())),
          ...(endsUnder && {
            ends: atOnce(machine.reads.pendingEnds((path) => path.startsWith(endsUnder))),
          }),
        },
        revision: revision(),
      }),
    async listExposures(prefix, { withKeyFolders = false } = {}) {
      const { revision, ...value } = await answerExposures(node, readForAll, {
        prefix,
        withKeyFolders,
      })
      return { value, revision }
    },
    async findCopies(changeId, { before } = {}) {
      const { revision, ...value } = await answerCopies(node, readForAll, { changeId, before })
      return { value, revision }
    },
    listServices: () => Promise.reject(new Error('A lone machine hears of no replicas.')),
    getService: () => Promise.reject(new Error('A lone machine hears of no replicas.')),
    simulate: () => Promise.reject(new Error('A lone machine hears of no replicas.')),
    listIncidents: (query) =>
      Promise.resolve({
        value: machine.reads.incidents({ limit: query?.limit ?? 1000 }),
        revision: revision(),
      }),
    timeline: (query) =>
      Promise.resolve({
        value: atOnce(timelinePage(() => machine.reads, query)),
        revision: revision(),
      }),
    getIncident: (id) => read(machine.reads.incident(id), unknown('UNKNOWN_INCIDENT', id)),
    reportCourier: () => Promise.reject(new Error('A lone machine keeps no record of couriers.')),
    reportBackup: () => Promise.reject(new Error('A lone machine keeps no record of backups.')),
    getHealing: () => Promise.resolve({ value: machine.reads.healing(), revision: revision() }),
    get: (at, { reader } = {}) => read(machine.reads.get(at, reader), unknown('UNKNOWN_PATH', at)),
    list: (prefix, { reader, limit = 1000 } = {}) =>
      Promise.resolve({
        value: machine.reads.list(prefix, { limit }, reader),
        revision: revision(),
      }),
    history: (at, query) =>
      Promise.resolve({
        value: machine.reads.history(at, { ...query, limit: query?.limit ?? 1000 }),
        revision: revision(),
      }),
    async *watch({ prefix, afterRevision, reader }): AsyncGenerator<WatchEvent, void> {
      await Promise.resolve()
      const after = afterRevision ?? 0
      yield { kind: 'started', revision: after, address: 'lone:1' }
      for (const batch of machine.writtenSince(after, prefix, reader)) {
        yield { kind: 'batch', more: false, ...batch }
      }
    },
    receipt: (changeId) =>
      certifies
        ? receiptOnDemand({ machine, leaves }, keyOf, changeId)
        : Promise.reject(new CountersignError('NOT_CERTIFIED', 'nobody cosigns here')),
    checkpoint: () => Promise.reject(new CountersignError('NOT_CERTIFIED', 'nobody cosigns here')),
    signals: () => Promise.reject(new CountersignError('UNREACHABLE', 'no node collects here')),
    postSamples: () => Promise.reject(new CountersignError('UNREACHABLE', 'no node collects here')),
    mailbox: {
      handIn: () => Promise.reject(new CountersignError('UNREACHABLE', 'no mailbox here')),
      list: () => Promise.resolve([]),
      record: () => Promise.reject(new CountersignError('UNREACHABLE', 'no mailbox here')),
      records: () => Promise.resolve([]),
      members: () => Promise.resolve({ members: [], statusPort: 0 }),
      page: () => Promise.resolve(''),
      leaveCertificate: () =>
        Promise.reject(new CountersignError('UNREACHABLE', 'no mailbox here')),
    },
    report: () => Promise.reject(new CountersignError('UNREACHABLE', 'no node listens here')),
    turn: () => Promise.reject(new CountersignError('UNREACHABLE', 'no node listens here')),
    leaseTrials: () => Promise.reject(new CountersignError('UNREACHABLE', 'no node listens here')),
    adoption: () => Promise.resolve({ value: [], revision: revision() }),
    notAfter: () => Promise.resolve(notAfterBy(Date.now(), machine.logTime)),
    status: () => Promise.reject(new CountersignError('UNREACHABLE', 'a lone machine is no node')),
    close: () => undefined,
  }
}

/** Advances log time to `clockMs`, with stamps signed by the nodes in `directory`. */
export async function tick(
  { machine }: LoneMachine,
  directory: string,
  clockMs = Date.now(),
): Promise<void> {
  const { clusterId, appliedIndex } = machine.status()
  const stamps = await Promise.all(
    machine.membership().nodes.map(async ({ id }) => {
      const signer = await readKeyFile(path.join(directory, 'nodes', id, 'node.key.pem'))
      const ms = Math.max(clockMs, machine.logTime + 1)
      const body = { v: 1, clusterId, node: id, keyId: signer.keyId, notAfter: ms + 60_000, ms }
      return signBody(payloadType('stamp'), { ...body, lastIndex: appliedIndex }, signer)
    }),
  )
  const majority = stamps.slice(0, Math.floor(stamps.length / 2) + 1)
  const command = { kind: 'tick', stamps: majority } as const
  machine.apply({ index: appliedIndex + 1, term: 1, command }, verifyStrict)
}

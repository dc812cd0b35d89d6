/** Verifies the log in a worker, so that the cryptography does not block the page. */
import { decodeGenesis, logOriginName } from '../../core/approval/index.js'
import { jsonBytes } from '../../base/text.js'
import { parseTrustPolicy, policyOfNodes, type TrustPolicy } from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { malformed, parsed, type Parsed } from '../../core/signing/index.js'
import type { Calls, WorkerRequest, WorkerReply } from './call-worker.js'
import { findLeaves } from './find-leaves.js'
import { checkLog } from './check-log.js'
import { ServedLog } from './served-log.js'

const log = new ServedLog()

const calls: Calls = {
  check: ({ trust, before, token }) =>
    checkLog(log, trust === null ? null : policyIn(trust), before, token),
  leaves: (query) => findLeaves(log, query),
  checkTrust: (text) => {
    const read = readTrust(text)
    return Promise.resolve(read.kind === 'ok' ? null : read.why)
  },
}

addEventListener('message', ({ data }: MessageEvent<WorkerRequest>) => {
  const { number, call, argument } = data
  const answer = (reply: WorkerReply): void => {
    postMessage(reply)
  }
  const work = async (): Promise<unknown> => calls[call](argument as never)
  work().then(
    (value) => {
      answer({ number, kind: 'ready', value })
    },
    (thrown: unknown) => {
      const { code, message } = CountersignError.from(thrown)
      answer({ number, kind: 'failed', code, message })
    },
  )
})

/** The text was valid when it was pinned, but a later build may refuse it. */
function policyIn(text: string): TrustPolicy {
  const read = readTrust(text)
  if (read.kind === 'ok') return read.value
  throw new CountersignError('INPUT_INVALID', `Your trust policy cannot be read: ${read.why}.`)
}

/** The signers that the user trusts: the nodes of a genesis, or a policy file. */
function readTrust(text: string): Parsed<TrustPolicy> {
  const bytes = jsonBytes(new TextEncoder().encode(text))
  if (!text.trimStart().startsWith('{')) return parseTrustPolicy(bytes)
  const decoded = decodeGenesis(bytes)
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  const { genesis, clusterId } = decoded
  return parsed(policyOfNodes(logOriginName(genesis, clusterId), genesis.nodes))
}

/** Lets the real detector of a node hear the reports of replicas, and returns what it then asks for. */
import { atOnce, mapInSteps } from '../../../../src/base/steps.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import type { Statement } from '../../../../src/server/node/ports/index.js'
import { ReplicaResponder } from '../../../../src/server/node/replicas/replica-responder.js'
import { payloadWord } from '../../../../src/core/signing/index.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import { minute, signerOf } from '../../../support/state-machine/harness.js'
import type { Message, Report } from '../history.js'
import type { Government } from '../model/government.js'
import { detectors, tops } from '../world.js'
import { insideOf, type Cluster } from './cluster.js'
import { idOf, replica } from './commands.js'
import { clusterId } from './keys.js'

const roundMs = 500

/** All nodes hear the same, so a second detector repeats what the first has concluded. */
export function detectionsAfter(
  cluster: Cluster,
  government: Government,
  report: Report,
): readonly Message[] {
  const sent = respond(cluster, replicasOf(cluster, government, report))
  return sent
    .filter(({ envelope }) => payloadWord(envelope.type) === 'detect')
    .flatMap(({ envelope }) => {
      const { changeId, action, trigger, sources } = JSON.parse(
        Buffer.from(envelope.body).toString(),
      ) as { changeId: string; action: string; trigger: string; sources: string[] }
      return detectors.slice(0, 2).map((by): Message => ({
        word: 'detect',
        by,
        change: Number.parseInt(changeId, 16),
        action,
        report,
        more: { trigger, sources },
      }))
    })
}

/** A server takes a service's reports only on its scope. */
function replicasOf(
  cluster: Cluster,
  government: Government,
  report: Report,
): readonly KnownReplica[] {
  const { state } = insideOf(cluster)
  const since = cluster.machine.logTime
  const revision = state.activationOf(state.changes.get(idOf(report.change)))?.index ?? 0
  return [report.by, ...(report.healthy ?? [])].flatMap((person) => {
    const { scope = tops.map((top) => `${top}/**`) } = government.one('people', person) ?? {}
    return [1, 2].map((number): KnownReplica => ({
      unit: `${person}-${number}`,
      labels: replica.labels,
      signer: person,
      person,
      presence: 'reporting',
      reads: scope.map((glob) => glob.replace('**', '')),
      revision: cluster.index,
      startedAt: 0,
      revisionSince: since,
      heardAt: since + minute,
      ...(person === report.by && { problem: { kind: 'failing', revision, since } }),
    }))
  })
}

function respond({ machine }: Cluster, replicas: readonly KnownReplica[]): readonly Statement[] {
  const sent: Statement[] = []
  const clock = new ManualClock()
  clock.skewMs = machine.logTime + minute - startMs
  const responder = new ReplicaResponder({
    nodeId: 'node-1',
    clusterId,
    key: signerOf('detector-1'),
    mode: 'act',
    machine,
    clock,
    agreementMs: minute,
    isSignalGood: () => true,
    isInTouch: () => true,
    units: {
      units: () => mapInSteps(replicas, (one) => one),
      isComplete: () => true,
      listensSince: () => 0,
    },
    node: {
      onApplied: () => ({ close: () => undefined }),
      pass: (statement) => sent.push(statement),
    },
    timeSlices: { run: (steps) => Promise.resolve(atOnce(steps)) },
    log: { info: () => undefined, warn: () => undefined },
  })
  responder.start()
  clock.pass(roundMs)
  responder.stop()
  return sent
}

/** What `status` tells an operator of a simulated cluster. */
import { atOnce } from '../../../../src/base/steps.js'
import { readTrouble } from '../../../../src/client/changes/index.js'
import type { ServiceDetail } from '../../../../src/domain/queries/index.js'
import { plainText } from '../../../../src/domain/wording/index.js'
import type { TroubleStep } from '../../../../src/domain/trouble/index.js'
import { adoptionsOf } from '../../../../src/server/api/replicas/adoptions.js'
import { RequestAlarms } from '../../../../src/server/api/replicas/incidents/request-alarms.js'
import { troubleSourceOf } from '../../../support/trouble-source.js'
import type { SimCluster } from './sim-cluster.js'

export interface Status {
  /** In the order in which they are printed. */
  readonly steps: readonly TroubleStep[]
  readonly text: string
}

export async function readStatus({ harness, fleet, clock }: SimCluster): Promise<Status> {
  const { reads } = harness.machine
  const nowMs = clock.wallMs()
  const alarms = new RequestAlarms()
  atOnce(alarms.update(fleet.findings?.()?.requestAlarms() ?? new Map(), reads, nowMs))
  const requestHarmOf = alarms.harmOf.bind(alarms)
  const units = atOnce(fleet.units())
  const input = { units, isComplete: true, standing: [], nowMs, requestHarmOf }
  const source = troubleSourceOf(harness, {
    service: async (name) =>
      atOnce(reads.serviceDetail(input, { name, unit: '' })) as ServiceDetail,
    adoption: async (id) =>
      atOnce(
        adoptionsOf(() => reads, fleet, { changeIds: [id], paths: [], seesAllOf: () => true }),
      )[0],
  })
  const troubles = await readTrouble(source, {
    clusterId: harness.clusterId,
    services: atOnce(reads.serviceList(input)),
    incidents: [],
    approvals: [],
    person: 'bob',
    hasLeader: true,
    nowMs,
  })
  const sections = troubles.flatMap((one) => one.sections)
  return {
    steps: sections.flatMap(({ steps }) => steps),
    text: sections.flatMap(({ lines }) => lines.map(plainText)).join('\n'),
  }
}

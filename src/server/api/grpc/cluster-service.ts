import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { CountersignError } from '../../../base/errors.js'
import type { AccessReads } from '../access/index.js'
import { clusterMethods } from '../../../wire/index.js'
import type { Maintenance } from '../cluster-health/index.js'
import { reportStatus, type StatusSources } from '../reading/index.js'
import type { Fleet } from '../replicas/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function clusterService(
  context: ServiceContext &
    StatusSources & {
      readonly tickMs: number
      readonly units: Fleet
      readonly maintenance: Maintenance | undefined
    },
  node: AccessReads,
): UntypedServiceImplementation {
  return {
    status: unary(context, clusterMethods.status, async ({ silentLeader }) => {
      if (silentLeader !== undefined) await node.leaderSilent(silentLeader)
      const status = reportStatus(node.status(), { ...context, nowMs: Date.now() }, context)
      const ongoingIncidents = context.units.incidents.ongoingFor(node.filter())
      return { ...status, ongoingIncidents }
    }),
    reportBackup: unary(context, clusterMethods.reportBackup, async ({ token, ...report }) => {
      if (context.maintenance === undefined) {
        throw new CountersignError('MALFORMED_REQUEST', 'This server keeps no record of backups.')
      }
      await context.maintenance.backups.report(report, token)
      return {}
    }),
    reportCourier: unary(context, clusterMethods.reportCourier, ({ token, ...report }) => {
      if (context.maintenance === undefined) {
        throw new CountersignError('MALFORMED_REQUEST', 'This server keeps no record of couriers.')
      }
      context.maintenance.couriers.report(report, token)
      return Promise.resolve({})
    }),
    getHealing: unary(context, clusterMethods.getHealing, async (request) => {
      const { value, revision } = await node.read(fields.consistency(request), (reads) =>
        reads.healing(),
      )
      return { healing: value, revision }
    }),
  }
}

/** What an edge tells the nodes about itself, for the cluster's verdict. Its upstream adds who and where it is. */
import { findShortage } from '../../domain/wording/review/index.js'
import type { DiskUsage, ReaderFinding } from '../../domain/queries/index.js'
import type { EdgeStatus } from './http-server.js'

export function* findOwnTroubles(
  { alarms, certificate }: EdgeStatus,
  hasLostAccess: boolean,
  disk: DiskUsage | undefined,
): Generator<ReaderFinding> {
  if (hasLostAccess) yield { kind: 'lost-access' }
  if (disk !== undefined && findShortage(disk)?.isFault === true) yield { kind: 'disk-full', disk }
  if (alarms.count > 0) yield { kind: 'alarm' }
  if (certificate !== null && certificate.problem !== null) yield { kind: 'certificate' }
}

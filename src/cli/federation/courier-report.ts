/** Tells the nodes that the courier runs, so that the verdict can say when it is silent or stuck. */
import { composeReadTokenAsync } from '../../client/api/index.js'
import type { CourierAuthor } from '../../tasks/federation/index.js'
import { courierAudienceOf, type CourierReport } from '../../wire/index.js'
import { askEach } from '../nodes/ask-every-node.js'
import type { Session } from '../session.js'

/** Throws unless a node has taken it. */
export async function reportCourier(
  session: Session,
  author: Omit<CourierAuthor, 'nowMs'>,
  report: CourierReport,
): Promise<void> {
  const { clusterId } = await session.cluster()
  const token = await composeReadTokenAsync({
    ...author,
    clusterId,
    audience: courierAudienceOf(report),
  })
  const client = await session.client()
  const answers = await askEach(client, (address) =>
    client.reportCourier(address, { ...report, token }, { deadlineMs: session.eachNodeMs }),
  )
  const [error, ...others] = answers.flatMap((answer) => answer.error ?? [])
  if (error !== undefined && others.length + 1 === answers.length) throw error
}

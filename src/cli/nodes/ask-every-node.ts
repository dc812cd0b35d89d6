import type { CountersignClient, StatusView } from '../../client/index.js'

/** Nodes that do not answer within `eachNodeMs` are left out. */
export async function askEveryNode(
  client: CountersignClient,
  eachNodeMs: number,
): Promise<readonly StatusView[]> {
  const answers = await Promise.all(
    client.addresses.map((address) =>
      client.status(address, { deadlineMs: eachNodeMs }).catch(() => undefined),
    ),
  )
  return answers.filter((status) => status !== undefined)
}

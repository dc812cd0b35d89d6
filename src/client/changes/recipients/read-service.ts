import { documentIn, type Service, type ServiceRecord } from '../../../core/approval/index.js'
import { recordsAmong } from '../../api/in-browser.js'
import { readCurrent } from '../../api/index.js'
import type { ClusterReads } from '../../api/internal.js'
import { servicePath } from '../../api/invitations/index.js'

/** Returns undefined if the service has no document. */
export async function readService(
  client: ClusterReads,
  name: string,
): Promise<Service | undefined> {
  const at = servicePath(name)
  return documentIn('service', (await readCurrent(client, [at])).entries.get(at))
}

/** Returns the word of one node, which is not enough to choose who gets a secret. */
export async function readServiceRecords(client: ClusterReads): Promise<readonly ServiceRecord[]> {
  const lists = await Promise.all([client.list('/sys/people/'), client.list('/sys/services/')])
  return recordsAmong(lists.flatMap(({ value }) => value))
}

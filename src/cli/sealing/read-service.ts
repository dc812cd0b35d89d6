import { ownsPlace, serviceRecordOf, type Service, type Person } from '../../approval/index.js'
import { documentsForSealing, type ClusterAccess } from '../../client/changes/index.js'
import {
  readCurrent,
  recipientsOf,
  valueOf,
  type CountersignClient,
  type SealTarget,
} from '../../client/index.js'
import { servicePath } from '../../client/invitations/index.js'

/** Returns undefined if the service has no document. */
export async function readService(
  client: CountersignClient,
  name: string,
): Promise<Service | undefined> {
  const at = servicePath(name)
  const content = (await readCurrent(client, [at])).entries.get(at)?.content
  return content?.kind === 'value' ? (content.value as unknown as Service) : undefined
}

/** Returns the services that were invited to read this path or prefix. A document that only lists it in `reads` gets no secrets. */
async function findOwners(client: CountersignClient, place: string): Promise<readonly string[]> {
  const { value: entries } = await client.list('/sys/people/')
  return entries
    .map(({ content }) => valueOf(content) as unknown as Person)
    .filter((person) => isOwner(person, place))
    .map(({ id }) => id)
}

const isOwner = (person: Person, place: string): boolean =>
  ownsPlace(serviceRecordOf(person), place)

/** Returns the verified recipients of the named services, or else of those that own the place. */
export async function findSealTargets(
  access: ClusterAccess,
  place: string,
  named: readonly string[] = [],
): Promise<readonly SealTarget[]> {
  const documents = await documentsForSealing(access)
  if (named.length > 0) return recipientsOf(documents, [...new Set(named)])
  const owners: string[] = []
  for (const id of await findOwners(await access.client(), place)) {
    const { content } = (await documents.get(`/sys/people/${id}`)).value
    if (isOwner(valueOf(content) as unknown as Person, place)) owners.push(id)
  }
  return recipientsOf(documents, owners)
}

import { ownsPlace, serviceRecordOf, type Service, type Person } from '../../approval/index.js'
import { readByMajority, verifiedDiff } from '../../client/changes/index.js'
import {
  readCurrent,
  recipientsOf,
  valueOf,
  type CountersignClient,
  type SealTarget,
} from '../../client/index.js'
import { verifiedDocuments } from '../../client/in-browser.js'
import { CountersignError } from '../../base/errors.js'
import type { EntryView } from '../../queries/index.js'
import type { Session } from '../session.js'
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
function ownersAmong(entries: readonly EntryView[], place: string): readonly string[] {
  return entries
    .map(({ content }) => valueOf(content) as unknown as Person)
    .filter((person) => isOwner(person, place))
    .map(({ id }) => id)
}

const isOwner = (person: Person, place: string): boolean =>
  ownsPlace(serviceRecordOf(person), place)

/** Returns the current, verified recipients of the named services, or else of those that own the place. */
export async function findSealTargets(
  session: Session,
  place: string,
  named: readonly string[] = [],
): Promise<readonly SealTarget[]> {
  const { entries, isUnconfirmed } = await readByMajority(session, async (node, how) => [
    ...(named.length > 0 ? [] : (await node.list('/sys/people/', how)).value),
    ...(await node.list('/sys/services/', how)).value,
  ])
  if (isUnconfirmed) {
    session.output.warn(
      'too few nodes answer to confirm which services get this secret, and with which keys. Check `countersign status`.',
    )
  }
  const get: CountersignClient['get'] = (path) => {
    const value = entries.find((entry) => entry.path === path)
    return value === undefined
      ? Promise.reject(new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`))
      : Promise.resolve({ value, revision: value.modRevision })
  }
  const documents = verifiedDocuments({ get }, (claimed) => verifiedDiff(session, claimed))
  if (named.length > 0) return recipientsOf(documents, [...new Set(named)])
  const owners: string[] = []
  const people = entries.filter(({ path }) => path.startsWith('/sys/people/'))
  for (const id of ownersAmong(people, place)) {
    const { content } = (await documents.get(`/sys/people/${id}`)).value
    if (isOwner(valueOf(content) as unknown as Person, place)) owners.push(id)
  }
  return recipientsOf(documents, owners)
}

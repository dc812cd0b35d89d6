/** A person who has held a service's key folder reads as that service, also after their removal. */
import { documentIn, type Id } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { Steps } from '../../base/steps.js'
import { pickEntries, readWrites, type Past } from './past.js'

export interface KeyFolder {
  /** A service, a pipeline or an AI agent. */
  readonly owner: Id
  /** Its sponsor, and those who proposed its present keys or identity. */
  readonly people: readonly Id[]
}

/** A history that cannot be read names nobody, because the text never claims to be complete. */
export function* findKeyFolders(now: Past): Steps<readonly KeyFolder[]> {
  const people = yield* pickEntries(now, '/sys/people/', (entry) => documentIn('person', entry))
  const keys = yield* pickEntries(now, '/sys/keys/', (entry) => documentIn('key', entry))
  const services = yield* pickEntries(now, '/sys/services/', (entry) =>
    documentIn('service', entry),
  )
  const keysOf = groupedBy(
    keys.filter(({ status }) => status === 'active'),
    ({ person }) => person,
  )
  const programs = people.filter(({ kind, node }) => kind !== 'human' && node === undefined)
  const sponsors = new Map(programs.map(({ id, sponsor }) => [id, sponsor]))
  const recipients = new Map(services.map(({ name, recipient }) => [name, recipient]))
  const owners = new Set([...sponsors.keys(), ...recipients.keys()])
  for (const { id, status } of people) if (status === 'removed') owners.delete(id)
  const folders: KeyFolder[] = []
  for (const owner of owners) {
    const holders = [sponsors.get(owner)]
    for (const { keyId } of keysOf.get(owner) ?? [])
      holders.push((yield* readWrites(now, `/sys/keys/${keyId}`))?.at(-1)?.author)
    const path = `/sys/services/${owner}`
    const recipient = recipients.get(owner)
    const first = (recipient === undefined ? [] : yield* readWrites(now, path))?.findLast(
      ({ content }) =>
        content.kind === 'value' &&
        documentIn('service', { path, content })?.recipient === recipient,
    )
    folders.push({ owner, people: [...holders, first?.author].flatMap((id) => id || []) })
  }
  return folders
}

/** Returns sentences that are not escaped. Without `folders`, they name no service. */
export function keyFolderTexts(name: Id, folders: readonly KeyFolder[] = []): readonly string[] {
  const owners = folders.flatMap(({ owner, people }) => (people.includes(name) ? owner : []))
  const known =
    owners.length === 0
      ? 'The log cannot show who has had one.'
      : `${name} registered keys for, or sponsors: ${owners.join(', ')}. The log cannot show who has had a copy, so others are possible.`
  return [
    `With a copy of a service's key folder, ${name} can still read its settings and open its secrets, also new ones. ${known}`,
    `For each that ${name} may have, first replace its keys and its identity, and only then all its secrets: docs/guides/people.md#replace-a-key-folder`,
  ]
}

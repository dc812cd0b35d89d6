/** A person who has held a service's key folder reads as that service, also after their removal. */
import { documentIn, documentsIn, type Id, type Path } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { EntryView } from '../../domain/queries/index.js'
import { pathsAtOnce, type HistoryClient } from './secret-versions.js'

export interface KeyFolder {
  /** A service, a pipeline or an AI agent. */
  readonly owner: Id
  /** Its sponsor, and those who proposed its present keys or identity. */
  readonly people: readonly Id[]
}

/** Takes all current entries. A history that cannot be read names nobody, because the text never claims to be complete. */
export async function findKeyFolders(
  client: Pick<HistoryClient, 'history'>,
  entries: readonly EntryView[],
  signal: AbortSignal,
): Promise<readonly KeyFolder[]> {
  const historyOf = async (path: Path) =>
    (await client.history(path, { signal }).catch(ignoreFailure))?.value ?? []
  const keys = documentsIn('key', entries).filter(({ status }) => status === 'active')
  const programs = documentsIn('person', entries).filter(
    ({ kind, status, node }) => kind !== 'human' && status !== 'removed' && node === undefined,
  )
  const recipients = new Map(
    documentsIn('service', entries).map(({ name, recipient }) => [name, recipient]),
  )
  const owners = new Set([...programs.map(({ id }) => id), ...recipients.keys()])
  for (const { id, status } of documentsIn('person', entries))
    if (status === 'removed') owners.delete(id)
  const find = async (owner: Id): Promise<KeyFolder> => {
    const people = [programs.find(({ id }) => id === owner)?.sponsor]
    for (const { keyId } of keys.filter(({ person }) => person === owner))
      people.push((await historyOf(`/sys/keys/${keyId}`)).at(-1)?.author)
    const path = `/sys/services/${owner}`
    const recipient = recipients.get(owner)
    const first = (recipient === undefined ? [] : await historyOf(path)).findLast(
      ({ content }) =>
        content.kind === 'value' &&
        documentIn('service', { path, content })?.recipient === recipient,
    )
    return { owner, people: [...people, first?.author].flatMap((id) => id || []) }
  }
  return mapInGroups([...owners], find, pathsAtOnce)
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

/** Sums up the change that `invite --reads` proposes. */
import { isDeepStrictEqual } from 'node:util'
import { isFolderGlob, isId } from '../../approval/index.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { invitedPerson, servicePath, withRecipient } from '../../client/invitations/index.js'
import { newKeyCheck, recipientCode, type ShownDiff } from '../../client/review/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

/** Returns undefined for any other diff. The documents are rebuilt from what is shown, so no field can hide. */
export function newServiceLines(diff: readonly ShownDiff[], style: Style): string[] | undefined {
  if (diff.length !== 3) return undefined
  const items = ['people', 'keys', 'services'].map((folder) =>
    diff.find(({ path }) => path.startsWith(`/sys/${folder}/`)),
  )
  const [person, key, service] = items.map(newDocument)
  if (person === undefined || key === undefined || service === undefined) return undefined
  const id = textOf(person['id'])
  const glob = textOf(listOf(person['scope'])[0])
  const recipient = textOf(service['recipient'])
  const { keyId, publicKey, proof } = key
  const keyPath = `/sys/keys/${textOf(keyId)}`
  const uses = ['report'] as const
  // Version 0.3 proposes a copy of the scope.
  const reads = listOf(service['reads']).length === 0 ? [] : [glob]
  const rebuilt = [
    [`/sys/people/${id}`, invitedPerson({ id, program: { kind: 'service', scope: [glob], uses } })],
    [
      keyPath,
      { keyId, person: id, algorithm: 'ed25519', publicKey, uses, proof, status: 'active' },
    ],
    [servicePath(id), withRecipient(id, { reads }, recipient)],
  ]
  const written = items.map((item) => [item?.path, newDocument(item)])
  if (!isId(id) || !isFolderGlob(glob) || !isDeepStrictEqual(written, rebuilt)) return undefined
  const code = newKeyCheck(keyPath, items[1]?.after)?.code
  if (code === undefined) return undefined
  return [
    style.green(
      `+ service ${id}: reads ${escapeLine(glob)} and opens what is sealed for it. Its key only reads and reports.`,
    ),
    '  Ask its operator whether `join` showed both short codes:',
    `  ${style.bold(code)} (its key), ${style.bold(recipientCode(recipient))} (for sealed values)`,
  ]
}

/** Returns undefined unless the path is verified to be new. */
function newDocument(item: ShownDiff | undefined): Readonly<Record<string, unknown>> | undefined {
  if (item?.after === undefined || !('value' in item.after)) return undefined
  const isNew = item.before === undefined && item.unverified === undefined
  return isNew ? { ...membersOf(item.after.value) } : undefined
}

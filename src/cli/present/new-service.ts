/** Sums up the change that `invite --reads` proposes. */
import { isDeepStrictEqual } from 'node:util'
import { isFolderGlob, isId, type KeyUse } from '../../core/approval/index.js'
import { listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { invitedPerson, servicePath, withRecipient } from '../../client/api/invitations/index.js'
import { newKeyCheck, recipientCode } from '../../domain/review/index.js'
import type { ShownDiff } from '../../domain/differences/index.js'
import { escapeLine, type Style } from '../terminal-text.js'

/** Returns undefined for any other diff. The documents are rebuilt from what is shown, so no field can hide. */
export function newServiceLines(diff: readonly ShownDiff[], style: Style): string[] | undefined {
  const byService = new Map<unknown, ShownDiff[]>()
  for (const item of diff) {
    const document = newDocument(item)
    if (document === undefined || !item.path.startsWith('/sys/')) return undefined
    const id = document['person'] ?? document['id'] ?? document['name']
    byService.set(id, [...(byService.get(id) ?? []), item])
  }
  const parts = [...byService.values()].map((items) => oneServiceLines(items, style))
  return parts.length > 0 && parts.every((lines) => lines !== undefined) ? parts.flat() : undefined
}

function oneServiceLines(diff: readonly ShownDiff[], style: Style): string[] | undefined {
  const trialKey = diff.find((item) => isDeepStrictEqual(newDocument(item)?.['uses'], ['check']))
  const others = diff.filter((item) => item !== trialKey)
  if (others.length !== 3) return undefined
  const items = ['people', 'services', 'keys'].map((folder) =>
    others.find(({ path }) => path.startsWith(`/sys/${folder}/`)),
  )
  const [person, service] = items.map(newDocument)
  if (person === undefined || service === undefined) return undefined
  const id = textOf(person['id'])
  const folders = listOf(service['reads']).map((read) => textOf(read))
  const shares = folders.length > 1
  const scope = shares ? folders.map((one) => `${one}/**`) : [textOf(listOf(person['scope'])[0])]
  const recipient = textOf(service['recipient'])
  const uses = ['report'] as const
  // Version 0.3 proposes a copy of the scope.
  const reads = folders.length === 1 ? scope : folders
  const rebuilt = [
    [`/sys/people/${id}`, invitedPerson({ id, program: { kind: 'service', scope, uses } })],
    [servicePath(id), withRecipient(id, { reads }, recipient)],
  ]
  const written = items.slice(0, 2).map((item) => [item?.path, newDocument(item)])
  if (!isId(id) || !scope.every(isFolderGlob) || !isDeepStrictEqual(written, rebuilt))
    return undefined
  const code = plainKeyCode(items[2], id, 'report')
  const trialCode = plainKeyCode(trialKey, id, 'check')
  if (code === undefined || (trialKey !== undefined && trialCode === undefined)) return undefined
  const [keys, count, third] =
    trialCode === undefined
      ? ['Its key only reads and reports', 'both', '']
      : [
          'Its keys only read, report and sign trials',
          'all three',
          `, ${style.bold(trialCode)} (trial key)`,
        ]
  return [
    style.green(
      `+ service ${id}: reads ${escapeLine(scope.join(', '))} and opens what is sealed for it. ${keys}.`,
    ),
    ...(shares
      ? ['  Its program gets the values of these prefixes together. The first is its own.']
      : []),
    `  Ask its operator whether \`join\` showed ${count} fingerprints:`,
    `  ${style.bold(code)} (its key), ${style.bold(recipientCode(recipient))} (for sealed values)${third}`,
  ]
}

/** Returns undefined unless the item adds a key of `person` with this one use and no further field. */
function plainKeyCode(
  item: ShownDiff | undefined,
  person: string,
  use: KeyUse,
): string | undefined {
  const key = newDocument(item)
  if (item === undefined || key === undefined) return undefined
  const { keyId, publicKey, proof } = key
  const rebuilt = {
    keyId,
    person,
    algorithm: 'ed25519',
    publicKey,
    uses: [use],
    proof,
    status: 'active',
  }
  return isDeepStrictEqual(key, rebuilt) ? newKeyCheck(item.path, item.after)?.code : undefined
}

/** Returns undefined unless the path is verified to be new. */
function newDocument(item: ShownDiff | undefined): Readonly<Record<string, unknown>> | undefined {
  if (item?.after === undefined || !('value' in item.after)) return undefined
  const isNew = item.before === undefined && item.unverified === undefined
  return isNew ? { ...membersOf(item.after.value) } : undefined
}

/** Checks that one service can read the prefixes of `invite --reads` together. */
import { isFolderGlob } from '../../core/approval/index.js'
import { badInput, ignoring, usage } from '../../base/failures.js'
import { firstFew } from '../../base/wording.js'
import { readServiceRecords, whatMakesRoom } from '../../client/changes/index.js'
import {
  checkPrefixes,
  clashText,
  findClashes,
  hiddenAmong,
} from '../../domain/formats/settings/several-prefixes.js'
import type { EntryView } from '../../domain/queries/index.js'
import {
  closedSecretsText,
  findClosedSecrets,
  type ClosedSecret,
  type SecretReader,
} from '../sealing/closed-secrets.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { warnOfUnreadable } from '../values/unreadable.js'

/** Returns each once, in the given order, with a slash at its end. */
export function parsePrefixes(id: string, reads: readonly string[]): readonly string[] {
  const prefixes = reads.map((given) => {
    const prefix = given.replace(/(\/|\/\*\*)?$/, '/')
    if (isFolderGlob(`${prefix}**`)) return prefix
    throw usage(`"${given}" is not a prefix of settings.`, `Write it like --reads /prod/${id}/.`)
  })
  return [...new Set(prefixes)]
}

interface Checked {
  readonly sealAgain: readonly ClosedSecret[]
  readonly warnings: readonly string[]
}

export async function checkInvitedPrefixes(
  session: Session,
  reader: SecretReader,
): Promise<Checked> {
  const { name, prefixes } = reader
  checkPrefixes(prefixes)
  const client = await session.client()
  // People may invite a service whose values they may not read.
  const lists = await Promise.all(
    prefixes.map((one) => client.list(one, { reader: 'tree' }).catch(ignoring('NOT_A_READER'))),
  )
  const entries = lists.flatMap((list) => list?.value ?? [])
  const sealAgain = findClosedSecrets(reader, entries)
  const warnings = checkClashes(reader, entries)
  if (prefixes.length > 1) {
    for (const prefix of prefixes) await warnOfUnreadable(session, prefix)
    await refuseFullSecrets(session, name, sealAgain)
  }
  if (sealAgain.length > 0)
    warnings.push(closedSecretsText(name, sealAgain, 'Once the change is active'))
  return { sealAgain, warnings }
}

const clashesNamedMax = 20

/** Throws if a replica would refuse the values. Returns a warning for each pair that only a replica can compare. */
function checkClashes({ name, prefixes }: SecretReader, entries: readonly EntryView[]): string[] {
  const values = new Map(
    entries.map(({ path, content }) => [path, content.kind === 'sealed' ? '' : content.value]),
  )
  const isSealed = hiddenAmong(
    entries.flatMap(({ path, content }) => (content.kind === 'sealed' ? path : [])),
  )
  const found = [...findClashes(prefixes, values, isSealed)]
  const clashes = found.filter(({ isCopy, isUnknown }) => !isCopy && !isUnknown)
  if (clashes[0] !== undefined) {
    const others = firstFew(clashes.slice(1), clashesNamedMax, ({ paths }) => paths.join(' and '))
    throw badInput(
      clashText(clashes[0]) + (others === '' ? '' : ` So do ${others}.`),
      'Rename or delete one of each pair, or give both the same name and value. Then run this again.',
    )
  }
  return found
    .filter(({ isUnknown }) => isUnknown)
    .map(({ paths }) => {
      const why = paths.every(isSealed) ? 'are sealed' : 'have one name and one is sealed'
      return escapeLine(
        `${paths.join(' and ')} ${why}, so they cannot be compared here. They must be equal, or ${name} refuses them.`,
      )
    })
}

async function refuseFullSecrets(
  session: Session,
  name: string,
  secrets: readonly ClosedSecret[],
): Promise<void> {
  const records = await readServiceRecords(await session.client())
  const stays = (id: string): boolean =>
    id !== name && records.some((one) => one.name === id && one.status !== 'removed')
  for (const { path, services } of secrets) {
    const next = await whatMakesRoom(session, [...services.filter(stays), name])
    if (next === null) continue
    throw badInput(
      `${path} is sealed for ${services.length} services, and has no room for ${name}.`,
      next,
    )
  }
}

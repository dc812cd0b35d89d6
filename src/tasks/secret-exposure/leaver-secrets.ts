/** Names the secrets that somebody who leaves has seen, and says what they can still read. */
import {
  isPrivacy,
  isWithin,
  type Id,
  type Path,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shellWord } from '../../base/shell-word.js'
import { readRestrictions, type AuthorAccess } from '../../client/changes/index.js'
import { chooseRecipients } from '../../client/api/in-browser.js'
import { keyFolderTexts, type KeyFolder } from '../../domain/secrets/index.js'
import {
  laterReadsText,
  searchSecrets,
  secretsSeenBy,
  seenReasons,
  type Leaver,
} from './seen-secrets.js'

type LeaverAccess = Pick<AuthorAccess, 'client' | 'cluster' | 'author'>

interface SeenSecret {
  readonly path: Path
  readonly why: keyof typeof seenReasons
  /** Null if no service is left to seal it for, or its key is external. */
  readonly command: string | null
}

export interface LeaverSecrets {
  readonly json: { readonly secrets: readonly SeenSecret[]; readonly areSecretsComplete: boolean }
  /** Not escaped. */
  readonly lines: readonly string[]
}

/** A script may wait for the result of an urgent removal. */
const searchMs = 5_000

/** Never fails, because a removal must not depend on it. */
export async function findLeaverSecrets(
  access: LeaverAccess,
  leaver: Leaver,
): Promise<LeaverSecrets> {
  const { name } = leaver
  const asked = isPrivate(access)
  const { secrets, gaps, keyFolders } = await search(access, leaver).catch((thrown: unknown) => ({
    secrets: [],
    keyFolders: [],
    gaps: [
      `The secrets that ${name} has seen could not be looked up (${CountersignError.from(thrown).code}). \`countersign sealed list\` searches for longer.`,
    ],
  }))
  const heading =
    secrets.length > 0
      ? [
          `Secrets to rotate once ${name} is removed (docs/reference/sealed-values.md#who-has-seen-a-secret):`,
        ]
      : gaps.length > 0
        ? []
        : [`The history shows no current secret that ${name} has seen.`]
  return {
    json: {
      secrets,
      areSecretsComplete: gaps.length === 0 && secrets.every(({ why }) => why !== 'unknown'),
    },
    lines: [
      ...(leaver.isHuman === true ? keyFolderTexts(name, keyFolders) : []),
      ...heading,
      ...secrets.flatMap(({ path, why, command }) => [
        `  ${path}: ${name} ${seenReasons[why]}.`,
        `    ${command ?? 'Replace or revoke it in the system that checks it. Others may use the same secret.'}`,
      ]),
      ...gaps,
      laterReadsText(name, await asked),
    ],
  }
}

async function isPrivate(access: LeaverAccess): Promise<boolean> {
  try {
    return (await readRestrictions(await access.client())).some(isPrivacy)
  } catch {
    return false
  }
}

async function search(
  access: LeaverAccess,
  leaver: Leaver,
): Promise<{
  readonly secrets: readonly SeenSecret[]
  readonly gaps: readonly string[]
  readonly keyFolders: readonly KeyFolder[]
}> {
  const how = { signal: AbortSignal.timeout(searchMs), deadlineMs: searchMs }
  const found = await searchSecrets(await access.client(), (await access.cluster()).genesis, how)
  const staying = found.services.filter(
    ({ name, status }) => status !== 'removed' && !leaver.ids.includes(name),
  )
  const secrets = secretsSeenBy(found, leaver).map(({ path, services, why }) => ({
    path,
    why,
    command: isWithin(leaver.folders, path) ? null : rotationOf(path, services, staying),
  }))
  const hidden = found.hiddenFrom((await access.author()).person)
  const gap = `You may not read ${hidden.join(', ')}, so secrets may be missing here. Let one of their readers run \`countersign sealed list\`.`
  return { secrets, keyFolders: found.keyFolders, gaps: hidden.length > 0 ? [gap] : [] }
}

/**
 * This search believes one node, so the command leaves the choice of new readers to `propose`, which verifies them. It
 * names the present ones only if some do not read the path, and would otherwise lose the secret.
 */
function rotationOf(
  path: Path,
  sealedFor: readonly Id[],
  staying: readonly ServiceRecord[],
): string | null {
  if (sealedFor.length === 0) return null
  const withKey = staying.filter(({ recipient }) => recipient !== undefined)
  const { added: readers } = chooseRecipients(withKey, path, [])
  const kept = chooseRecipients(withKey, path, sealedFor).kept.filter((id) =>
    withKey.some(({ name }) => name === id),
  )
  if (readers.length + kept.length === 0) return null
  const named = kept.every((id) => readers.includes(id)) ? [] : kept
  const options = named.map((id) => ` --for ${id}`).join('')
  return `countersign propose --seal ${shellWord(path)}${options} --rollback none --title Rotation`
}

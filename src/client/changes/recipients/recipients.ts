/** Finds the services that get a secret, and their keys. No single node may choose them, so a majority is asked. */
import { limits, type ServiceRecord } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import {
  chooseRecipients,
  fitsKeyReference,
  recordsAmong,
  verifiedDocuments,
  verifyRecipients,
} from '../../api/in-browser.js'
import { recipientsOf, type CountersignClient, type SealTarget } from '../../api/index.js'
import { requireLevel } from '../../api/internal.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { Warn } from '../author-access.js'
import { readByMajority } from '../majority-read.js'
import { verifiedDiff, type ClusterAccess } from '../verified-diff.js'

interface Earlier {
  /** The services of the secret that is replaced. */
  readonly had?: readonly string[]
  /** If set, no other reader is added. */
  readonly only?: readonly string[] | undefined
}

export interface Recipients {
  readonly records: readonly ServiceRecord[]
  readonly named: (names: readonly string[]) => Promise<readonly SealTarget[]>
  /** Returns those that get a secret at this path or prefix unless its author names others. */
  readonly at: (place: string, earlier?: Earlier) => Promise<readonly SealTarget[]>
}

type Get = CountersignClient['get']

export async function readRecipients(access: ClusterAccess, warn: Warn): Promise<Recipients> {
  const { entries, isUnconfirmed } = await readByMajority(access, async (node, how) => [
    ...(await node.list('/sys/people/', how)).value,
    ...(await node.list('/sys/services/', how)).value,
  ])
  const get: Get = (path) => {
    const value = entries.find((entry) => entry.path === path)
    return value === undefined
      ? Promise.reject(new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`))
      : Promise.resolve({ value, revision: value.modRevision })
  }
  const verified = verifiedDocuments({ get }, (claimed) => verifiedDiff(access, claimed))
  const documents = { get: oncePerPath(verified.get) }
  const records = recordsAmong(entries)
  const said = new Set<string>()
  const warnOnce = (text: string): void => {
    if (!said.has(text)) warn(escapeLine(text))
    said.add(text)
  }
  const fitting = async (targets: readonly SealTarget[]): Promise<readonly SealTarget[]> => {
    if (isUnconfirmed && targets.length > 0) throw unconfirmedKeys()
    const next = await whatMakesRoom(
      access,
      targets.map(({ name }) => name),
    )
    if (next === null) return targets
    throw failure('BODY_INVALID', `One secret has no room for ${targets.length} services.`, next)
  }
  return {
    records,
    named: (names) => recipientsOf(documents, [...new Set(names)]).then(fitting),
    at(place, { had = [], only } = {}) {
      const eligible = records.filter(
        ({ name }) => had.includes(name) || (only?.includes(name) ?? true),
      )
      const choice = chooseRecipients(eligible, place, had)
      for (const record of choice.leftOut) warnOnce(leftOutText(record))
      if (had.length > 0 && choice.added.length > 0)
        warnOnce(`${place} is now sealed for these readers too: ${choice.added.join(', ')}.`)
      return verifyRecipients(documents, choice).then(fitting)
    },
  }
}

/** A key that has been replaced may be a stolen one, and a ciphertext stays in the log for ever. */
function unconfirmedKeys(): CountersignError {
  return failure(
    'NO_QUORUM',
    'Nothing was sealed, because too few nodes answer to confirm which services get the secret, and with which keys.',
    'Check `countersign status`. If you can reach only one node, and trust it, name it with --address.',
  )
}

/** Returns null if one secret can be sealed for all these services. */
export async function whatMakesRoom(
  access: Pick<ClusterAccess, 'client'>,
  names: readonly string[],
): Promise<string | null> {
  if (fitsKeyReference(names)) return null
  if (names.length > limits.sealedServicesMax)
    return `The limit is ${limits.sealedServicesMax}. Divide the services among several prefixes, each with a secret of its own.`
  await requireLevel(await access.client())
  return null
}

function oncePerPath(get: Get): Get {
  const answers = new Map<string, ReturnType<Get>>()
  return (path) => {
    const answer = answers.get(path) ?? get(path)
    answers.set(path, answer)
    return answer
  }
}

function leftOutText({ name, status }: ServiceRecord): string {
  const [why, when] =
    status === 'suspended'
      ? ['is suspended', 'When it is active again']
      : ['has no key for sealed values', `After \`countersign invite ${name} --sealed\``]
  return `${name} ${why}, so nothing is sealed for it. ${when}, run \`countersign sealed reseal --for ${name}\`.`
}

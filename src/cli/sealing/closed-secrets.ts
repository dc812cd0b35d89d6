/** The secrets that a service cannot open when it begins to read a prefix. */
import {
  readSealedFor,
  recipientMark,
  type Id,
  type Path,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { counted, firstFew } from '../../base/wording.js'
import type { EntryView } from '../../domain/queries/index.js'
import { escapeLine } from '../terminal-text.js'

export interface ClosedSecret {
  readonly path: Path
  /** The services for which it is sealed. */
  readonly services: readonly Id[]
}

export type SecretReader = Pick<ServiceRecord, 'name' | 'prefixes' | 'recipient'>

/** A value with an external key is left out, because no command can seal it again. */
export function findClosedSecrets(
  { name, recipient = '' }: SecretReader,
  entries: readonly EntryView[],
): readonly ClosedSecret[] {
  const mark = recipientMark(recipient)
  return entries.flatMap(({ path, content }) => {
    const targets = content.kind === 'sealed' ? readSealedFor(content) : null
    if (targets === null || targets.some((one) => one.service === name && one.mark === mark))
      return []
    return { path, services: targets.map(({ service }) => service) }
  })
}

const namedMax = 20

/** `when` begins the sentence that has the command. */
export function closedSecretsText(
  name: Id,
  secrets: readonly ClosedSecret[],
  when: string,
): string {
  const named = firstFew(
    secrets,
    namedMax,
    ({ path, services }) => `${path} (sealed for ${services.join(', ')})`,
  )
  return escapeLine(
    `${counted(secrets.length, 'secret')} must be sealed again before a replica of ${name} starts: ${named}. ${when}, a person runs \`countersign sealed reseal --for ${name} --identity FILE\` with the identity file of one of those services.`,
  )
}

/** Finds the names and prefixes that a service has in the environments of `invite --also-in`. */
import { isId, type Rule } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import { invitationLimits } from '../../client/api/invitations/index.js'
import { Environments } from '../../domain/environments/index.js'

export interface InvitedEnvironment {
  readonly id: string
  readonly prefixes: readonly string[]
  readonly warning?: string
}

export function otherEnvironments(
  rules: readonly Rule[],
  { id, prefixes }: InvitedEnvironment,
  names: readonly string[],
): readonly InvitedEnvironment[] {
  const wanted = [...new Set(names)]
  if (wanted.length >= invitationLimits.environmentsMax) {
    throw usage(`An invitation is for at most ${invitationLimits.environmentsMax} environments.`)
  }
  const environments = new Environments(rules)
  const [first = ''] = prefixes
  const own = environments.locate(first).environment
  const stem = id.endsWith(suffixOf(own)) ? id.slice(0, -suffixOf(own).length) : id
  return wanted.map((name) => {
    const otherId = stem + suffixOf(name)
    if (name === '' || !isId(otherId)) {
      throw usage(
        `"${name}" is no environment for ${id}, because "${otherId}" is not a valid id.`,
        'Write it like --also-in staging, and repeat that for each environment.',
      )
    }
    if (name === own || otherId === id) {
      throw usage(
        name === own ? `${first} is in ${own} already.` : `${id} is named after ${name}.`,
        'Invite the service of production, and name only its other environments with --also-in.',
      )
    }
    const counterparts = prefixes.map((prefix) => {
      const other = environments.counterpartOf(prefix, name)
      if (other !== undefined && environments.locate(prefix).environment === own) return other
      // Giving both the same prefix could show production's secrets to staging.
      throw badInput(
        `It is not clear what stands for ${prefix} in ${name}.`,
        prefix === first
          ? `Leave out --also-in, and invite that environment by itself: countersign invite ${otherId} --reads PREFIX`
          : `Leave that prefix out. Once they have joined, add it to each that may read it: countersign invite ${id} --reads ${prefix}`,
      )
    })
    const warning = `no rule promotes from or to ${name}, and it is no usual name of an environment. If it is misspelt: countersign invite ${id} --withdraw`
    return { id: otherId, prefixes: counterparts, ...(!environments.isKnown(name) && { warning }) }
  })
}

const suffixOf = (environment: string): string => `-${environment.replaceAll('/', '-')}`

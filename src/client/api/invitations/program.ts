/** The terms of an invitation for a pipeline, an AI agent or a service. */
import {
  decodeDocuments,
  featureLevelMax,
  isTrialKey,
  serviceScopeOf,
  type KeyUse,
  type Person,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import { asJson } from '../../../core/signing/index.js'
import type { InvitedProgram, InvitationTerms } from './invitation.js'

const usesOfKind: Readonly<Record<InvitedProgram['kind'], readonly KeyUse[]>> = {
  agent: ['propose'],
  service: ['analyse', 'check', 'detect', 'propose'],
}

/** Checks the form as the nodes will check the person's document. Throws BODY_INVALID. */
export function programIn(json: unknown, id: string): InvitedProgram {
  const { kind, sponsor, scope, quota, uses: given } = membersOf(json)
  if (kind !== 'agent' && kind !== 'service') throw invalid('The kind must be agent or service.')
  const isScoped = kind === 'service' && scope !== undefined
  const allowed: readonly KeyUse[] = isScoped ? ['report', 'check'] : usesOfKind[kind]
  const uses = allowed.filter((use) => listOf(given).includes(use))
  if (uses.length === 0 || uses.length !== listOf(given).length) {
    throw invalid(`A key of the kind ${kind} can only be for: ${allowed.join(', ')}.`)
  }
  if (isScoped && uses.length > 1)
    throw invalid(`A key of ${id} is for report or for check, not both.`)
  if (isScoped && !(Array.isArray(scope) && scope.every((glob) => typeof glob === 'string')))
    throw invalid('The scope must be a list of globs.')
  const program = { kind, ...definedFields({ sponsor, scope, quota }), uses } as InvitedProgram
  const value = asJson(invitedPerson({ id, program }))
  const op = { action: 'put', path: `/sys/people/${id}`, value } as const
  const decoded = decodeDocuments([op], featureLevelMax)
  if (decoded.kind === 'refused') throw invalid(decoded.refusal.message)
  return program
}

/** Only these invitations work in a browser, so only they come as a link. */
export function isForHuman({ adds, program }: Pick<InvitationTerms, 'adds' | 'program'>): boolean {
  return (adds === 'person' || adds === 'key') && program === undefined
}

/** The change for such an invitation also writes the service's document, with its key for sealed values. */
export function addsScopedService({
  adds,
  program,
}: Pick<InvitationTerms, 'adds' | 'program'>): boolean {
  return adds === 'person' && serviceScopeOf(program) !== undefined
}

/** Such an invitation is for the key that reads and reports. Its request may bring a trial key along. */
export function addsReportingKey({ program }: Pick<InvitationTerms, 'program'>): boolean {
  return program?.uses.includes('report') === true
}

export function addsOnlyTrialKey({ program }: Pick<InvitationTerms, 'program'>): boolean {
  return isTrialKey(program, program)
}

export function invitedPerson({ id, program }: Pick<InvitationTerms, 'id' | 'program'>): Person {
  const { kind = 'human', sponsor, scope, quota } = program ?? {}
  return {
    id,
    kind,
    displayName: id,
    status: 'active',
    ...definedFields({ sponsor, scope: kind === 'service' ? scope?.toSorted() : scope, quota }),
  }
}

/** Names every field. The scope is the inviter's text, so a terminal must escape the result. */
export function programText({ kind, sponsor, scope, quota, uses }: InvitedProgram): string {
  const prefixes = serviceScopeOf({ kind, ...definedFields({ scope }) })
  if (prefixes !== undefined) {
    return uses.includes('check')
      ? `a trial key, which only reads ${prefixes.join(' ')} and signs the results of trials`
      : `a service that only reads ${prefixes.join(' ')} and reports`
  }
  // A service can propose only what a federated cluster has approved.
  const isReader = kind === 'service' && uses.every((use) => use === 'propose')
  return [
    kind === 'agent' ? `a pipeline or AI agent, sponsored by ${sponsor ?? ''}` : 'a service',
    isReader ? 'it can read, but make no change of its own' : `key for ${uses.join(', ')}`,
    ...(kind === 'agent' ? [scope ? `scope ${scope.join(' ')}` : 'no scope'] : []),
    ...(quota === undefined ? [] : [`${quota.open} open changes, ${quota.perDay} a day`]),
  ].join('; ')
}

function invalid(message: string): CountersignError {
  return new CountersignError('BODY_INVALID', message)
}

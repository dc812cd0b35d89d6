/** Checks whom the user invites, and as what. */
import { isId, serviceScopeOf, type Person } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, usage } from '../../base/failures.js'
import { readService } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { requireLevel } from '../../client/api/internal.js'
import {
  addsOnlyTrialKey,
  invitationLimits,
  programIn,
  type InvitedProgram,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { readNodes, type Governance } from '../../client/changes/governed-documents.js'
import { groupNamed, personName } from './find-person.js'
import { parsePrefixes } from './invited-prefixes.js'
import { usesOf } from './key-request-file.js'
import {
  agentFieldsIn,
  kindIn,
  refuseWithoutSponsor,
  type ProgramOptions,
} from './program-options.js'

export interface InvitationOptions extends ProgramOptions {
  readonly group?: readonly string[]
  readonly reads?: readonly string[]
  readonly alsoIn?: readonly string[]
  readonly uses?: string
  readonly sealed?: true
  readonly node?: string
  readonly for: string
  readonly page?: string
}

type Subject = Pick<InvitationTerms, 'adds' | 'id' | 'groups' | 'program' | 'replaces'>

/** Refuses options that contradict each other, before any node is asked. */
export function invitedId(person: string | undefined, options: InvitationOptions): string {
  const { node, sealed, group, kind, uses } = options
  const id = person ?? node
  if (id === undefined || (person !== undefined && node !== undefined)) {
    throw usage(
      'Name one person or one node.',
      'For example: countersign invite erin --group operators, or countersign invite --node node-4. For a machine that only reads: countersign invite --read-only.',
    )
  }
  if (!isId(id)) throw usage(`"${id}" is not a valid id.`, 'An id may contain a-z, 0-9 and "-".')
  const isOtherKind = (node ?? uses) !== undefined || (kind ?? 'service') !== 'service'
  if (options.reads !== undefined && (isOtherKind || hasAgentFields(options))) {
    throw usage(
      '--reads invites a service whose key only reads and reports.',
      `Write it like \`countersign invite ${id} --reads /prod/${id}/\`.`,
    )
  }
  if (options.alsoIn !== undefined && options.reads === undefined) {
    throw usage(
      '--also-in invites the other environments of a service, so it needs --reads.',
      `Write it like \`countersign invite ${id} --reads /prod/${id}/ --also-in staging\`.`,
    )
  }
  if (options.alsoIn !== undefined && group !== undefined) {
    throw usage(
      'A group would give all environments the same rights.',
      `Leave out --group. Once they have joined: countersign person groups ${id} --join GROUP`,
    )
  }
  const isForMember = (group ?? kind ?? uses) !== undefined || hasAgentFields(options)
  if (node !== undefined && (isForMember || sealed)) {
    throw usage(
      'A node has no group, kind or sponsor, and opens no sealed values.',
      'Leave those options out.',
    )
  }
  if (sealed && isForMember) {
    throw usage(
      'The key that opens sealed values signs nothing, so it has no kind, group or sponsor.',
      `Run \`countersign invite ${id} --sealed\`. If ${id} must also sign, invite it a second time without --sealed.`,
    )
  }
  return id
}

export async function subjectOf(
  client: CountersignClient,
  found: Governance,
  id: string,
  options: InvitationOptions,
): Promise<Subject> {
  if (options.reads !== undefined) return newService(client, found, id, options.reads, options)
  if (options.sealed) {
    const service = await readService(client, id)
    if (service === undefined && found.governed.person(id)?.kind === 'human') {
      throw badInput(
        `${id} is a person, and sealed values are opened by services.`,
        `Name the service, as in \`countersign invite shop --sealed\`. To give ${id} another key: countersign invite ${id}`,
      )
    }
    const replaces = service?.recipient
    return { adds: 'recipient', id, groups: [], ...definedFields({ replaces }) }
  }
  if (options.node === undefined) {
    const known = found.governed.person(id)
    if (known === undefined) return newPerson(found, id, options)
    const subject = newKey(found, known, options)
    if (addsOnlyTrialKey(subject)) await requireLevel(client)
    return subject
  }
  if ((await readNodes(client)).every((node) => node.id !== id))
    return { adds: 'node', id, groups: [] }
  throw badInput(`${id} is already a member.`, 'Choose an id that was never used before.')
}

async function newService(
  client: CountersignClient,
  found: Governance,
  id: string,
  reads: readonly string[],
  options: InvitationOptions,
): Promise<Subject> {
  const scope = parsePrefixes(id, reads).map((prefix) => `${prefix}**`)
  if (found.governed.person(id) !== undefined) throw idTaken(id)
  await requireLevel(client)
  const program = programIn({ kind: 'service', scope, uses: ['report'] }, id)
  return { adds: 'person', id, groups: groupsIn(found, options), program }
}

export function idTaken(
  id: string,
  otherwise = 'A replica needs only a copy of the folder that `join` made.',
): CountersignError {
  return badInput(
    `The id ${id} is taken.`,
    `Each environment has its own, such as ${id}-staging. ${otherwise} For another key: countersign invite ${id}`,
  )
}

function groupsIn(found: Governance, options: InvitationOptions): readonly string[] {
  const groups = [...new Set(options.group)].map((name) => groupNamed(found, name).name)
  if (groups.length > invitationLimits.groupsMax) {
    throw usage(`An invitation names at most ${invitationLimits.groupsMax} groups.`)
  }
  return groups
}

function newPerson(found: Governance, id: string, options: InvitationOptions): Subject {
  const groups = groupsIn(found, options)
  const person = { id, kind: kindIn(options) ?? 'human', ...agentFieldsIn(options) }
  refuseWithoutSponsor(person)
  if (person.kind !== 'agent' && hasAgentFields(options)) {
    throw usage(
      'Only a pipeline or an AI agent has a sponsor, a scope and a quota.',
      person.kind === 'service' ? 'For a service, write --reads PREFIX.' : 'Add --kind agent.',
    )
  }
  if (person.sponsor !== undefined) {
    const sponsor = found.governed.person(person.sponsor)
    if (sponsor?.kind !== 'human' || sponsor.status !== 'active') {
      throw badInput(
        `The sponsor ${person.sponsor} is not an active human.`,
        'See `countersign people`.',
      )
    }
  }
  return { adds: 'person', id, groups, ...programOf(person, options.uses) }
}

function newKey(found: Governance, known: Person, options: InvitationOptions): Subject {
  const { id, kind, status } = known
  if (status === 'removed') {
    throw badInput(
      `${personName(known)} was removed, and an id cannot be used again.`,
      'Choose another id.',
    )
  }
  if ((options.group ?? options.kind) !== undefined || hasAgentFields(options)) {
    throw badInput(
      `The person ${personName(known)} already exists.`,
      `For a different person, choose another id. To give ${id} another key: countersign invite ${id}`,
    )
  }
  const own = found.keys.filter(({ person }) => person === id)
  const model = own.find((key) => key.status === 'active') ?? own[0]
  const usual = serviceScopeOf(known) === undefined ? model?.uses.join() : 'report'
  const uses = options.uses ?? (kind === 'service' ? usual : undefined)
  return { adds: 'key', id, groups: [], ...programOf(known, uses) }
}

function programOf(
  person: Pick<Person, 'id' | 'kind' | 'sponsor' | 'scope' | 'quota'>,
  uses: string | undefined,
): { readonly program?: InvitedProgram } {
  if (person.kind === 'human') {
    if (uses === undefined) return {}
    throw usage('--uses is only for services.', 'Add --kind service.')
  }
  try {
    return { program: programIn({ ...person, uses: usesOf(uses ?? 'propose') }, person.id) }
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    throw code === 'BODY_INVALID' ? usage(message) : thrown
  }
}

function hasAgentFields(options: ProgramOptions): boolean {
  return Object.keys(agentFieldsIn(options)).length > 0
}

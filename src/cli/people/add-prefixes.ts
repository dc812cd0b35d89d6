/** `invite --reads` for a service that exists. It has its keys, so there is nothing to join. */
import {
  openStates,
  serviceRecordOf,
  type Person,
  type Service,
  type ServiceRecord,
} from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { readService } from '../../client/changes/index.js'
import { openRevision, type ProposedOp } from '../../client/api/index.js'
import { servicePath, withDefaultPrefixes } from '../../client/api/invitations/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { putDocument, putPerson } from '../../client/changes/governed-documents.js'
import type { Session } from '../session.js'
import { canConfirm } from './await-request.js'
import type { TextOptions } from '../shared-options.js'
import { idTaken } from './invitation-subject.js'
import { checkInvitedPrefixes } from './invited-prefixes.js'
import { proposeIdentity } from './propose-identity.js'

interface Plan {
  readonly record: ServiceRecord
  /** All that its program will get, with its own first. */
  readonly prefixes: readonly string[]
  readonly ops: readonly ProposedOp[]
  readonly title: string
}

export async function addPrefixes(
  session: Session,
  person: Person,
  given: readonly string[],
  options: TextOptions,
): Promise<void> {
  const { id } = person
  const { output } = session
  const client = await session.client()
  const { record, prefixes, ops } = planOf(person, await readService(client, id), given)
  if (!canConfirm(session))
    throw idTaken(id, `To let it read ${prefixes.join(' and ')}, add --yes.`)
  const { sealAgain, warnings } = await checkInvitedPrefixes(session, { ...record, prefixes })
  for (const warning of warnings) output.warn(warning)
  const json = { id, prefixes, sealAgain }
  const open = ops.length === 0 ? undefined : await findProposed(session, id, ops)
  if (ops.length === 0 || open !== undefined) {
    output.result({ ...json, state: 'ACTIVE', ...open, unchanged: true }, () => [
      open === undefined
        ? `${id} reads ${prefixes.join(' and ')} already. Nothing was proposed.`
        : `Change ${shortId(open.changeId)} proposes this already. Nothing new was proposed.`,
    ])
    return
  }
  const unused = record.prefixes.filter((one) => !prefixes.includes(one))
  if (unused.length > 0) {
    output.warn(
      `${id} may also read ${unused.join(' and ')}, but \`exec -- PROGRAM\` will not deliver those values. If its program needs them, name them with --reads too.`,
    )
  }
  await proposeIdentity(session, options, async ({ governed }) => ({
    ...planOf(governed.person(id) ?? person, await readService(client, id), given),
    json,
    remarks: [
      `The service ${id} exists, so this invites nobody. For a new one, choose another id.`,
    ],
    next: [
      'Once the change is active, replicas that run `countersign exec -- PROGRAM` take it at their next start. Others must name all prefixes:',
      `  exec:     countersign exec ${prefixes.join(' ')} -- PROGRAM`,
      `  a plan:   from: [${prefixes.join(', ')}]`,
      `  library:  openConfig({ prefix: ['${prefixes.join("', '")}'] })`,
    ],
  }))
}

function planOf(person: Person, document: Service | undefined, given: readonly string[]): Plan {
  const { id } = person
  const record = serviceRecordOf(person, document)
  if (record?.status !== 'active') throw idTaken(id)
  const present = presentPrefixes(record, given)
  const prefixes = [...new Set([...present, ...given])]
  const [own = ''] = prefixes
  if (given.every((one) => one === own)) throw idTaken(id)
  const added = prefixes.filter((one) => !present.includes(one))
  if (!given.includes(own) && added.some((one) => isNamedAfter(one, id, own))) {
    const all = prefixes.map((one) => `--reads ${one}`).join(' ')
    throw idTaken(id, `If one program really reads all of them, write \`${all}\`.`)
  }
  const scope = [...new Set([...record.prefixes, ...prefixes])].map((one) => `${one}**`).sort()
  const ops = [
    ...(scope.length > record.prefixes.length ? [putPerson({ ...person, scope })] : []),
    ...(prefixes.length > (record.defaultPrefixes?.length ?? 0)
      ? [putDocument(servicePath(id), withDefaultPrefixes(id, document, prefixes))]
      : []),
  ]
  const what = (added.length > 0 ? added : prefixes.slice(1)).join(' and ')
  const title = `Let ${id} also read ${what.length > inTitleMax ? 'shared values' : what}`
  return { record, prefixes, ops, title }
}

const inTitleMax = 100

/** Returns what its program gets today. With a wider scope, only the service's folder knows that, so the user must say it. */
function presentPrefixes(record: ServiceRecord, given: readonly string[]): readonly string[] {
  const { prefixes, defaultPrefixes } = record
  if (defaultPrefixes !== undefined) return defaultPrefixes
  if (prefixes.length === 1) return prefixes
  const named = given.filter((one) => prefixes.includes(one))
  if (named.length === 0 || given.length === 1) throw unknownPrefix(record)
  return named
}

function unknownPrefix({ name, prefixes }: ServiceRecord): CountersignError {
  return badInput(
    `${name} may read ${prefixes.join(' and ')}, and the cluster does not know which of them its program gets.`,
    `Name all that it should get, its own first: countersign invite ${name} --reads OWN/ --reads SHARED/`,
  )
}

/** Somebody who names /staging/shop/ for the service of /prod/shop/ most likely wants a second service. */
function isNamedAfter(prefix: string, id: string, own: string): boolean {
  return prefix.includes(`/${id}/`) || prefix.split('/').at(-2) === own.split('/').at(-2)
}

async function findProposed(
  session: Session,
  id: string,
  ops: readonly ProposedOp[],
): Promise<{ readonly changeId: string; readonly state: string } | undefined> {
  const [client, { clusterId }] = await Promise.all([session.client(), session.cluster()])
  const { value: open } = await client.listChanges({ states: openStates })
  for (const { changeId, state } of open.filter(({ paths }) => paths.includes(servicePath(id)))) {
    const { body } = openRevision((await client.getChange(changeId)).value, { clusterId })
    if (canonicalText(body.ops) === canonicalText(ops as Json)) return { changeId, state }
  }
  return undefined
}

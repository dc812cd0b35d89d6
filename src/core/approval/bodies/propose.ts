import { refusal, type Refusal } from '../../../base/errors.js'
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { measureDepth, valueDepthMax } from '../../signing/canonical-json.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { account } from '../forms/account.js'
import { duration } from '../forms/duration.js'
import { path } from '../forms/path.js'
import {
  base64,
  by,
  choose,
  hex16,
  hex32,
  id,
  integer,
  invalid,
  listOf,
  object,
  oneOf,
  optional,
  required,
  setOf,
  setOfStrings,
  text,
  within,
  type FormCheck,
  type FieldsOf,
} from '../forms/shape.js'
import { ticket } from '../forms/ticket.js'
import { limits } from '../limits.js'
import { federationPath } from '../documents/federation.js'
import { checkStages } from '../stages.js'
import type {
  Op,
  OriginReport,
  PathRevision,
  ProposeBody,
  RequestSummary,
  ReplicaCounts,
} from '../types.js'
import { checkRoutineFields, lifetime } from './routine.js'

export const head = {
  v: required(integer({ min: 1, max: 1 })),
  clusterId: required(hex32),
  keyId: required(hex32),
  notAfter: required(integer()),
}

const value: FormCheck = (json, at) =>
  measureDepth(json) <= valueDepthMax
    ? null
    : refusal('VALUE_NOT_CANONICAL', `${at} is nested deeper than ${valueDepthMax}`, { field: at })

type PutOf<K extends string> = Extract<Op, { readonly [name in K]: unknown }>

const put = required(oneOf('put'))

const detached = object<PutOf<'detached'>['detached']>({
  digest: required(hex32),
  size: required(integer({ min: 1, max: limits.commandBytesMax })),
})

const sealed = object<PutOf<'sealed'>['sealed']>({
  ciphertext: required(base64),
  keyReference: required(text(limits.keyReferenceBytesMax, { min: 1 })),
})

const opWithValue = object<PutOf<'value'>>({
  action: put,
  path: required(path),
  value: required(value),
  schemaId: optional(id),
})

const opWithDetached = object<PutOf<'detached'>>({
  action: put,
  path: required(path),
  detached: required(detached),
  schemaId: optional(id),
})

const opWithSealed = object<PutOf<'sealed'>>({
  action: put,
  path: required(path),
  sealed: required(sealed),
})

const opDelete = object<Extract<Op, { readonly action: 'delete' }>>({
  action: required(oneOf('delete')),
  path: required(path),
})

const contents = ['value', 'detached', 'sealed'] as const

const op = choose(
  { value: opWithValue, detached: opWithDetached, sealed: opWithSealed, delete: opDelete },
  (json) => {
    if (json['action'] === 'delete') return 'delete'
    if (json['action'] !== 'put') return null
    const given = contents.filter((name) => Object.hasOwn(json, name))
    return given.length === 1 ? (given[0] ?? null) : null
  },
  'must be a put with exactly one of value, detached and sealed, or a delete',
)

const ops = (max: number): FormCheck => setOf(op, by('path'), { min: 1, max })

const pathRevision = object<PathRevision>({
  path: required(path),
  modRevision: required(integer()),
})

const pathRevisions = (max: number): FormCheck => setOf(pathRevision, by('path'), { min: 1, max })

const rollback = (opsMax: number): FormCheck =>
  object<NonNullable<ProposeBody['rollback']>>(
    {
      plan: required(oneOf('inverse', 'ops', 'none')),
      ops: optional(ops(opsMax)),
      triggers: optional(setOfStrings(id, { min: 1, max: limits.triggersMax })),
      until: optional(duration),
    },
    (plan, at) =>
      (plan.plan === 'ops') === (plan.ops !== undefined)
        ? null
        : invalid(within(at, 'ops'), fieldText.requiredWhen({ text: 'the plan is "ops"' })),
  )

const share = object<{ share: number; bake: string }>({
  share: required(integer({ min: 1, max: limits.stageShareMax })),
  bake: required(duration),
})

const label = object<{ name: string; value: string }>({
  name: required(text(limits.stageLabelBytesMax, { min: 1 })),
  value: required(text(limits.stageLabelBytesMax)),
})

const labels = object<{ labels: Json; bake: string }>({
  labels: required(listOf(label, { min: 1, max: limits.stageLabelsMax })),
  bake: required(duration),
})

export const stage = choose(
  { share, labels },
  (json) => (Object.hasOwn(json, 'share') ? 'share' : 'labels'),
  'must be a stage with share or labels',
)

const requestSummary = object<RequestSummary>({
  total: required(integer({ min: 1 })),
  errors: required(integer()),
  typicalMs: optional(integer()),
})

const originReport = object<OriginReport>({
  replicas: optional(
    object<ReplicaCounts>({
      reached: required(integer()),
      applied: required(integer()),
      failed: required(integer()),
    }),
  ),
  requests: optional(requestSummary),
  requestsBefore: optional(requestSummary),
  leftOut: optional(setOfStrings(path, { min: 1, max: limits.originLeftOutMax })),
})

const fields = (opsMax: number): FieldsOf<ProposeBody> => ({
  ...head,
  person: required(id),
  changeId: required(hex16),
  revision: required(integer({ min: 1 })),
  previousDigest: optional(hex32),
  kind: required(
    oneOf('config', 'policy', 'identity', 'schema', 'node', 'freeze', 'rollback', 'emergency'),
  ),
  target: optional(
    object<NonNullable<ProposeBody['target']>>({
      changeId: required(hex16),
      contentDigest: required(hex32),
    }),
  ),
  title: required(text(limits.titleBytesMax, { min: 1 })),
  ops: required(ops(opsMax)),
  base: required(pathRevisions(opsMax)),
  asserts: optional(pathRevisions(limits.assertsMax)),
  deploy: optional(
    object<NonNullable<ProposeBody['deploy']>>({
      repository: required(text(limits.deployRepositoryBytesMax, { min: 1 })),
      from: required(text(limits.deployRevisionBytesMax)),
      to: required(text(limits.deployRevisionBytesMax, { min: 1 })),
      artifact: optional(hex32),
    }),
  ),
  stages: optional(listOf(stage, { min: 1, max: limits.stagesMax })),
  dependsOn: optional(setOfStrings(hex16, { min: 1, max: limits.dependsOnMax })),
  schedule: optional(
    object<NonNullable<ProposeBody['schedule']>>({ notBefore: required(integer()) }),
  ),
  activate: optional(oneOf('auto', 'manual')),
  open: optional(duration),
  use: optional(duration),
  rollback: optional(rollback(opsMax)),
  rationaleDigest: optional(hex32),
  ticket: optional(ticket),
  standing: optional(id),
  lasts: optional(lifetime),
  origin: optional(
    object<NonNullable<ProposeBody['origin']>>({
      from: required(id),
      changeId: required(hex16),
      contentDigest: required(hex32),
      stood: required(duration),
      proofDigest: required(hex32),
      secrets: optional(setOfStrings(path, { min: 1, max: limits.opsMax })),
      report: optional(originReport),
    }),
  ),
  sponsor: optional(id),
  requestedBy: optional(setOfStrings(account, { min: 1, max: limits.requestersMax })),
  provenance: optional(
    object<NonNullable<ProposeBody['provenance']>>({
      model: required(text(limits.provenanceBytesMax, { min: 1 })),
      promptDigest: required(text(limits.provenanceBytesMax, { min: 1 })),
      tool: required(text(limits.provenanceBytesMax, { min: 1 })),
    }),
  ),
})

export const proposeBody: FormCheck = object<ProposeBody>(fields(limits.opsMax), checkWhole)

export const largeProposeBody: FormCheck = object<ProposeBody>(
  fields(limits.largeOpsMax),
  checkWhole,
)

function checkWhole(body: ProposeBody): Refusal | null {
  if (body.revision > 1 !== (body.previousDigest !== undefined)) {
    return invalid('previousDigest', fieldText.requiredWhen({ text: 'revision is above 1' }))
  }
  if ((body.kind === 'rollback') !== (body.target !== undefined)) {
    return invalid('target', fieldText.requiredWhen({ text: 'the kind is rollback' }))
  }
  if (body.kind === 'emergency' && body.rationaleDigest === undefined) {
    return invalid('rationaleDigest', 'is mandatory for an emergency')
  }
  if (body.kind === 'emergency' && body.rollback?.plan === 'ops') {
    return invalid('rollback.plan', fieldText.emergencyPlan)
  }
  if (body.dependsOn?.includes(body.changeId) === true) {
    return invalid('dependsOn', 'names the change itself')
  }
  return (
    checkBaseField(body) ??
    checkRollbackOps(body) ??
    checkStages(body) ??
    checkOriginField(body) ??
    checkRoutineFields(body)
  )
}

/** A proposal with proof from another cluster must assert that cluster's document, so it goes STALE if that changes. */
function checkOriginField(body: ProposeBody): Refusal | null {
  const { origin, kind, asserts = [] } = body
  if (origin === undefined) return null
  if (kind !== 'config' && kind !== 'rollback') {
    return invalid('origin', 'is for changes of kind config and rollback')
  }
  if (body.rollback?.plan === 'ops') {
    return invalid('rollback.plan', 'cannot be "ops" for what another cluster proves')
  }
  const document = federationPath(origin.from)
  if (asserts.some(({ path }) => path === document)) return null
  return invalid('asserts', fieldText.mustNameOrigin({ path: document }))
}

function checkBaseField(body: ProposeBody): Refusal | null {
  const matches =
    body.base.length === body.ops.length &&
    body.ops.every((one, i) => compareCodeUnits(one.path, body.base[i]?.path ?? '') === 0)
  return matches ? null : invalid('base', 'must name exactly the paths of ops')
}

/** A rollback plan may write only the change's own paths, because only their revisions are known. */
function checkRollbackOps(body: ProposeBody): Refusal | null {
  const written = new Set(body.ops.map((one) => one.path))
  const beyond = body.rollback?.ops?.find((one) => !written.has(one.path))
  return beyond === undefined
    ? null
    : invalid('rollback.ops', `may only write paths of ops, not ${beyond.path}`)
}

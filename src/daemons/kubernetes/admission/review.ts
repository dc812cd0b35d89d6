/** Reads and answers the AdmissionReview of Kubernetes (admission.k8s.io/v1). */
import { CountersignError } from '../../../base/errors.js'
import { fieldsReadFor, kindName, type ImageFields } from '../../../domain/kubernetes/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { admissionLimits } from './limits.js'
import { pickJson, selectionOf, TooManyValues, type JsonSelection } from './pick-json.js'

const head = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' } as const
/** The longest name of a Kubernetes object or group. */
const nameLengthMax = 253

export interface AdmissionReview {
  readonly uid: string
  readonly operation: string
  readonly kind: string
  readonly subResource: string
  /** Empty for an object that belongs to no namespace. */
  readonly namespace: string
  readonly name: string
  readonly user: string
  readonly dryRun: boolean
  /** Only the fields that lead to images, or {@link tooManyValues}. */
  readonly object: unknown
  readonly oldObject: unknown
  /** The text of the review, for the decisions that need more of it. */
  readonly body: Buffer
}

export interface AdmissionAnswer {
  readonly allowed: boolean
  readonly reason: string
  /** The reason for a denial, for people. Empty if the object is allowed. */
  readonly message: string
  readonly warnings: readonly string[]
  /** The ids of the changes that approved the object's images. */
  readonly changes: readonly string[]
}

/** Replaces an object that has too many values to be read. */
export const tooManyValues = Symbol('too many values')

const headSelection = selectionOf([
  'apiVersion',
  'kind',
  ...[
    'uid',
    'operation',
    'kind.group',
    'kind.kind',
    'subResource',
    'namespace',
    'name',
    'userInfo.username',
    'dryRun',
    'object.metadata.name',
    'object.metadata.generateName',
  ].map((field) => `request.${field}`),
])

/**
 * Parses a review. The body is read twice, because the kind determines which fields are needed. Throws INPUT_INVALID if
 * the review cannot be answered, for example without the uid that the answer must repeat.
 */
export function readReview(
  body: Buffer,
  fieldsOf: (kind: string) => ImageFields | undefined,
): AdmissionReview {
  const { apiVersion, kind: type, request: given } = membersOf(pick(body, headSelection))
  const request = membersOf(given)
  const uid = textOf(request['uid'])
  const namespace = textOf(request['namespace'])
  const isReview = apiVersion === head.apiVersion && type === head.kind && uid !== ''
  if (!isReview || uid.length > nameLengthMax || namespace.length > nameLengthMax) {
    throw new CountersignError(
      'INPUT_INVALID',
      `The body is not an ${head.kind} of ${head.apiVersion} with a request. Set admissionReviewVersions: [v1].`,
    )
  }
  const named = membersOf(request['kind'])
  const kind = kindName({ group: short(named['group']), kind: short(named['kind']) })
  const fields = fieldsOf(kind)
  const { name, generateName } = membersOf(membersOf(request['object'])['metadata'])
  return {
    uid,
    namespace,
    body,
    ...(fields === undefined
      ? { object: request['object'], oldObject: null }
      : objectsIn(body, fields)),
    operation: short(request['operation']),
    kind,
    subResource: short(request['subResource']),
    name: short(request['name']) || short(name) || short(generateName),
    user: short(membersOf(request['userInfo'])['username']),
    dryRun: request['dryRun'] === true,
  }
}

const selections = new WeakMap<ImageFields, JsonSelection>()

function objectsIn(
  body: Buffer,
  fields: ImageFields,
): Pick<AdmissionReview, 'object' | 'oldObject'> {
  const selection =
    selections.get(fields) ??
    selectionOf(
      ['request.object', 'request.oldObject'].flatMap((start) => [
        start,
        ...fieldsReadFor(fields).map((field) => `${start}.${field}`),
      ]),
    )
  selections.set(fields, selection)
  const picked = pick(body, selection)
  if (picked === tooManyValues) return { object: tooManyValues, oldObject: null }
  const { object, oldObject } = membersOf(membersOf(picked)['request'])
  return { object, oldObject }
}

export function pick(body: Buffer, selection: JsonSelection): unknown {
  try {
    return pickJson(body, selection, admissionLimits.valuesReadMax)
  } catch (thrown) {
    if (thrown instanceof TooManyValues) return tooManyValues
    if (!(thrown instanceof SyntaxError)) throw thrown
    throw new CountersignError('INPUT_INVALID', 'The body is not valid JSON.', { cause: thrown })
  }
}

export function reviewAnswer(uid: string, answer: AdmissionAnswer): object {
  const { allowed, reason, message, warnings, changes } = answer
  const response = {
    uid,
    allowed,
    ...(!allowed && { status: { code: 403, reason: 'Forbidden', message } }),
    ...(warnings.length > 0 && { warnings }),
    // Kubernetes writes these to its audit log, prefixed with the webhook's name.
    auditAnnotations: { reason, ...(changes.length > 0 && { changes: changes.join(',') }) },
  }
  return { ...head, response }
}

function short(json: unknown): string {
  return textOf(json).slice(0, nameLengthMax)
}

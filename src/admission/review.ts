/** The AdmissionReview of Kubernetes (admission.k8s.io/v1): what the API server asks, and what it is answered. */
import { CountersignError } from '../base/errors.js'
import { membersOf, textOf } from '../base/unknown-json.js'
import { kindName } from './images.js'

const head = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' } as const
/** The longest name of an object, and of a group. */
const nameLengthMax = 253

export interface Review {
  readonly uid: string
  readonly operation: string
  /** By {@link kindName}. */
  readonly kind: string
  readonly subResource: string
  /** Empty for an object that belongs to no namespace. */
  readonly namespace: string
  readonly name: string
  readonly user: string
  readonly dryRun: boolean
  readonly object: unknown
  readonly oldObject: unknown
}

export interface Answer {
  readonly allowed: boolean
  /** A word for programs. */
  readonly reason: string
  /** Why it is denied; else empty. */
  readonly message: string
  readonly warnings: readonly string[]
  /** Ids of the changes that approved its images. */
  readonly changes: readonly string[]
}

/** Throws INPUT_INVALID for what cannot be answered, since the answer has to repeat its uid. */
export function readReview(body: unknown): Review {
  const { apiVersion, kind, request: given } = membersOf(body)
  const request = membersOf(given)
  const [uid, namespace] = [textOf(request['uid']), textOf(request['namespace'])]
  const isReview = apiVersion === head.apiVersion && kind === head.kind && uid !== ''
  if (!isReview || uid.length > nameLengthMax || namespace.length > nameLengthMax) {
    throw new CountersignError(
      'INPUT_INVALID',
      `The body is not an ${head.kind} of ${head.apiVersion} with a request. Set admissionReviewVersions: [v1].`,
    )
  }
  const { object, oldObject } = request
  const type = membersOf(request['kind'])
  const { name, generateName } = membersOf(membersOf(object)['metadata'])
  return {
    ...{ uid, namespace, object, oldObject },
    operation: short(request['operation']),
    kind: kindName({ group: short(type['group']), kind: short(type['kind']) }),
    subResource: short(request['subResource']),
    name: short(request['name']) || short(name) || short(generateName),
    user: short(membersOf(request['userInfo'])['username']),
    dryRun: request['dryRun'] === true,
  }
}

export function reviewAnswer(uid: string, answer: Answer): object {
  const { allowed, reason, message, warnings, changes } = answer
  const response = {
    ...{ uid, allowed },
    ...(!allowed && { status: { code: 403, reason: 'Forbidden', message } }),
    ...(warnings.length > 0 && { warnings }),
    // They go into the audit log of Kubernetes, after the name of the webhook.
    auditAnnotations: { reason, ...(changes.length > 0 && { changes: changes.join(',') }) },
  }
  return { ...head, response }
}

function short(json: unknown): string {
  return textOf(json).slice(0, nameLengthMax)
}

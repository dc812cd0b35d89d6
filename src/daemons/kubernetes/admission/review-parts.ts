/** Reads the parts of a review that only some decisions need, within the same bounds as its images. */
import { isDeepStrictEqual } from 'node:util'
import { templateAround, type ImageFields } from '../../../domain/kubernetes/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { admissionLimits } from './limits.js'
import { parseBounded, selectionOf, type JsonSelection } from './pick-json.js'
import { pick, tooManyValues, type AdmissionReview } from './review.js'

const inBoth = (fields: readonly string[]): readonly string[] =>
  fields.flatMap((field) => [`request.object.${field}`, `request.oldObject.${field}`])

function requestIn(
  { body }: AdmissionReview,
  selection: JsonSelection,
): Readonly<Record<string, unknown>> {
  return membersOf(membersOf(pick(body, selection))['request'])
}

const whole = selectionOf(['request.object'], 'text')

/** Returns the object with all its fields, or {@link tooManyValues}. */
export function wholeObject(review: AdmissionReview): unknown {
  const { object } = requestIn(review, whole)
  if (!Buffer.isBuffer(object)) return tooManyValues
  try {
    return parseBounded(object, admissionLimits.valuesComparedMax)
  } catch {
    // Text that the API server never sends is denied in the same way.
    return tooManyValues
  }
}

const templates = new WeakMap<ImageFields, JsonSelection>()

/** Reports whether an update changes what new pods are made from. */
export function editsTemplate(review: AdmissionReview, fields: ImageFields): boolean {
  if (fields.podSpecs.length === 0) return false
  let selection = templates.get(fields)
  if (selection === undefined) {
    const own = fields.podSpecs.map((spec) => templateAround(spec) ?? spec)
    selection = selectionOf(inBoth([...own, 'spec.volumeClaimTemplates']), 'text')
    templates.set(fields, selection)
  }
  return edits(review, selection)
}

const data = selectionOf(inBoth(['data', 'binaryData', 'immutable']), 'text')

export function editsData(review: AdmissionReview): boolean {
  return edits(review, data)
}

/** The API server writes both objects in the same way, so their texts can be compared without parsing them. */
function edits(review: AdmissionReview, selection: JsonSelection): boolean {
  const { object, oldObject } = requestIn(review, selection)
  return object === undefined || !isDeepStrictEqual(object, oldObject)
}

const scaling = selectionOf(['request.resource.resource', ...inBoth(['spec.replicas'])])

export interface Scaling {
  /** For example `replicasets`. */
  readonly resource: string
  readonly from: number
  readonly to: number
}

export function scalingOf(review: AdmissionReview): Scaling {
  const { resource, object, oldObject } = requestIn(review, scaling)
  // A Scale leaves out a count of 0.
  const replicasOf = (one: unknown): number => {
    const { replicas } = membersOf(membersOf(one)['spec'])
    return typeof replicas === 'number' ? replicas : 0
  }
  return {
    resource: textOf(membersOf(resource)['resource']),
    from: replicasOf(oldObject),
    to: replicasOf(object),
  }
}

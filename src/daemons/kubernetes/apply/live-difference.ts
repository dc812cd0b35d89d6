/** Compares an object of a release with what Kubernetes holds. Pods and ConfigMaps are compared as admission does it. */
import { isObject, listOf } from '../../../base/unknown-json.js'
import {
  dataDifference,
  itemName,
  own,
  workloadDifference,
} from '../../../domain/kubernetes/comparison/index.js'
import { entriesOf, ownerOf, ownersOfItem, ownersOfMember, type Owner } from './field-owners.js'
import type { LiveObject } from './kubectl.js'
import { at, digestAnnotation, keyOf, kindOf, podSpecsOf } from './objects.js'
import { otherDifference } from './other-fields.js'

/** Returns a phrase that follows the object's name, or null. It names a field and never a value. */
export function liveDifference(
  wanted: LiveObject,
  live: LiveObject | undefined,
  warn: (text: string) => void,
): string | null {
  if (live === undefined) return 'does not exist'
  if (at(live, 'metadata', 'deletionTimestamp') !== undefined) return 'is being deleted'
  const owners = entriesOf(live).map(ownerOf)
  const stated = owners.length === 0 ? live : withoutAdditions(wanted, live, owners, '')
  const field = admissionDifference(wanted, stated) ?? otherDifference(wanted, stated, owners)
  // `show` cuts a long reason, and the end of the field says the most.
  if (field !== null)
    return `differs from the release in ${field.replace(/^.*?\.template\.spec\./, '')}`
  const [one, other] = [wanted, live].map((of) =>
    at(of, 'metadata', 'annotations', digestAnnotation),
  )
  if (one !== undefined && one !== other) return 'is still that of another release'
  const added = admissionDifference(wanted, live)
  if (added !== null) {
    warn(
      `${keyOf(wanted)} has ${added}, which is not in the release. A mutating webhook or a controller has added it.`,
    )
  }
  return null
}

export function admissionDifference(wanted: LiveObject, live: unknown): string | null {
  const kind = kindOf(wanted)
  const podSpecs = podSpecsOf(wanted)
  if (kind === 'ConfigMap') return dataDifference(wanted, live)
  return workloadDifference({ kind, podSpecs, object: wanted }, { kind, podSpecs, object: live })
}

/** Controllers keep their state here, or restart pods through it. */
const openToControllers = /^(data|annotations|labels)$/

/** Leaves out what the cluster has added, because no apply could remove it. What a mutating webhook adds has no owner. */
function withoutAdditions(
  wanted: unknown,
  live: unknown,
  owners: readonly Owner[],
  parent: string,
): unknown {
  if (Array.isArray(live)) {
    return listOf(live).flatMap((item, n) => {
      const candidates = [listOf(wanted)[n], ...listOf(wanted)]
      const stated = candidates.find((one) => one !== undefined && itemName(one) === itemName(item))
      const inner = ownersOfItem(owners, item)
      if (stated === undefined && inner.length === 0) return []
      return [withoutAdditions(stated, item, inner, '')]
    })
  }
  if (!isObject(live)) return live
  const members = Object.entries(live).flatMap(([name, value]) => {
    const stated = own(wanted, name)
    const inner = ownersOfMember(owners, name)
    const isAdded = inner.every(
      ({ role }) => role === 'controller' && openToControllers.test(parent),
    )
    // The API server restores a dropped account from its older field, and then nobody owns it.
    if (stated === undefined && isAdded && name !== 'serviceAccountName') return []
    return [[name, withoutAdditions(stated, value, inner, name)] as const]
  })
  return Object.fromEntries(members)
}

/** Where Kubernetes objects of each kind have their pods, and the image references in them. */
import { membersOf } from '../../base/unknown-json.js'
import type { JsonObject } from '../../core/signing/index.js'
import { objectNameOf } from './release.js'

/** Fields are written as `spec.steps[].image`, where `[]` stands for each item of a list. */
export interface ImageFields {
  readonly podSpecs: readonly string[]
  readonly images: readonly string[]
  /** If true, an object may have no image. Otherwise that is denied, since a mistyped field would check nothing. */
  readonly optional?: boolean
}

export interface ImageUse {
  /** The image's position, such as `container web`. It is the same in the old and the new object of an update. */
  readonly place: string
  /** Null if the field, or a field on the path to it, has an unexpected type. */
  readonly image: string | null
}

/**
 * Names a kind with its group, as kubectl does (`Deployment.apps`), so that a custom resource named Pod is not a pod.
 */
export function kindName({ group, kind }: Readonly<Record<'group' | 'kind', string>>): string {
  return group === '' ? kind : `${kind}.${group}`
}

const podAt = (field: string): ImageFields => ({ podSpecs: [field], images: [] })
const template = podAt('spec.template.spec')
export const noImages: ImageFields = { podSpecs: [], images: [], optional: true }

export const builtInKinds: ReadonlyMap<string, ImageFields> = new Map([
  ['CronJob.batch', podAt('spec.jobTemplate.spec.template.spec')],
  ['ReplicationController', template],
  ['Deployment.apps', template],
  ['ReplicaSet.apps', template],
  ['StatefulSet.apps', template],
  ['DaemonSet.apps', template],
  ['Job.batch', template],
  ['PodTemplate', podAt('template.spec')],
  // The subresources ephemeralcontainers, resize and status send a Pod too.
  ['Pod', podAt('spec')],
  // Objects of other subresources, which a rule such as `pods/*` sends too.
  ['Scale.autoscaling', noImages],
  ['Binding', noImages],
  ['Eviction.policy', noImages],
])

const inPodSpec = [
  { list: 'containers[]', field: 'image', what: 'container' },
  { list: 'initContainers[]', field: 'image', what: 'init container' },
  { list: 'ephemeralContainers[]', field: 'image', what: 'ephemeral container' },
  { list: 'volumes[]', field: 'image.reference', what: 'volume' },
] as const

/** The field of the template around a pod spec, or null for a pod spec that has none. */
export function templateAround(podSpec: string): string | null {
  return /^(.*template)\.spec$/i.exec(podSpec)?.[1] ?? null
}

export function isFieldPath(text: string): boolean {
  return text.split('.').every((step) => /^[\w-]+(\[\])?$/.test(step))
}

export function fieldsReadFor({ podSpecs, images }: ImageFields): readonly string[] {
  const inPods = podSpecs.flatMap((spec) =>
    inPodSpec.flatMap(({ list, field }) => [`${spec}.${list}.name`, `${spec}.${list}.${field}`]),
  )
  return [...inPods, ...images]
}

export function imagesIn(object: unknown, { podSpecs, images }: ImageFields): readonly ImageUse[] {
  const uses: ImageUse[] = []
  const add = (start: unknown, steps: readonly string[], place: string): void => {
    visit(start, steps, (value) =>
      uses.push({ place, image: typeof value === 'string' ? value : null }),
    )
  }
  for (const spec of podSpecs) {
    for (const { list, field, what } of inPodSpec) {
      const steps = field.split('.')
      visit(object, `${spec}.${list}`.split('.'), (item) => {
        const { name } = membersOf(item)
        const place = typeof name === 'string' ? `${what} ${name}` : what
        add(item, steps, podSpecs.length === 1 ? place : `${place} of ${spec}`)
      })
    }
  }
  for (const field of images) add(object, field.split('.'), field)
  return uses
}

/** Custom workloads, such as Argo's Rollout and Knative's Service, keep their pod template where a Deployment does. */
const customFields: ImageFields = { podSpecs: ['spec.template.spec'], images: [], optional: true }

export function imageFieldsOf(object: JsonObject): ImageFields {
  const name = objectNameOf(object)
  return (name && builtInKinds.get(kindName(name))) ?? customFields
}

export function imagesOfObject(object: JsonObject): readonly ImageUse[] {
  const fields = imageFieldsOf(object)
  // In a custom kind, a field of another type means something else.
  return imagesIn(object, fields).filter(({ image }) => image !== null || fields !== customFields)
}

/** Returns a copy of the object in which each image of a pod is replaced. */
export function withImages<T>(
  object: T,
  { podSpecs }: ImageFields,
  replace: (image: string) => string,
): T {
  const copy = structuredClone(object)
  for (const field of podSpecs.flatMap((spec) =>
    inPodSpec.map((at) => `${spec}.${at.list}.${at.field}`),
  )) {
    const steps = field.split('.')
    const name = steps.pop() ?? ''
    visit(copy, steps, (holder) => {
      const image = membersOf(holder)[name]
      if (typeof image === 'string') Object.assign(holder as object, { [name]: replace(image) })
    })
  }
  return copy
}

/** Replaces a value that cannot be traversed, so that it is denied and not skipped. */
const wrongType = Symbol('wrong type')

/** Calls `found` with each value that the steps from index `at` lead to. */
function visit(
  value: unknown,
  steps: readonly string[],
  found: (value: unknown) => void,
  at = 0,
): void {
  const step = steps[at]
  const members = membersOf(value)
  if (step === undefined || members !== value) {
    found(step === undefined ? value : wrongType)
    return
  }
  const isList = step.endsWith('[]')
  const name = isList ? step.slice(0, -2) : step
  const member = Object.hasOwn(members, name) ? members[name] : null
  if (member == null) return
  if (!isList) visit(member, steps, found, at + 1)
  else if (!Array.isArray(member)) found(wrongType)
  else for (const item of member) visit(item, steps, found, at + 1)
}

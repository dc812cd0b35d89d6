/** Where the objects of each kind name their images. */
import { membersOf } from '../../base/unknown-json.js'

/** Fields are written as `spec.steps[].image`, where `[]` stands for each item of a list. */
export interface ImageFields {
  readonly podSpecs: readonly string[]
  readonly images: readonly string[]
  /** An object may have none. Otherwise that is taken for a mistyped field, which would check nothing. */
  readonly optional: boolean
}

export interface ImageUse {
  /** Such as `container web`. The same in the old and the new object of an update. */
  readonly place: string
  /** Null: the field, or one on the way to it, has another type than expected. */
  readonly image: string | null
}

/** As kubectl writes it: `Deployment.apps`. A custom resource named Pod is not a pod. */
export function kindName({
  group,
  kind,
}: {
  readonly group: string
  readonly kind: string
}): string {
  return group === '' ? kind : `${kind}.${group}`
}

const podAt = (field: string): ImageFields => ({ podSpecs: [field], images: [], optional: false })
const template = podAt('spec.template.spec')
const none: ImageFields = { podSpecs: [], images: [], optional: true }

export const builtInKinds: ReadonlyMap<string, ImageFields> = new Map([
  // Also the object of the subresources ephemeralcontainers, resize and status.
  ['Pod', podAt('spec')],
  ['PodTemplate', podAt('template.spec')],
  ['ReplicationController', template],
  ['Deployment.apps', template],
  ['ReplicaSet.apps', template],
  ['StatefulSet.apps', template],
  ['DaemonSet.apps', template],
  ['Job.batch', template],
  ['CronJob.batch', podAt('spec.jobTemplate.spec.template.spec')],
  // Objects of other subresources, which a rule such as `pods/*` sends too.
  ['Scale.autoscaling', none],
  ['Binding', none],
  ['Eviction.policy', none],
])

const inPodSpec = [
  { list: 'containers[]', field: 'image', what: 'container' },
  { list: 'initContainers[]', field: 'image', what: 'init container' },
  { list: 'ephemeralContainers[]', field: 'image', what: 'ephemeral container' },
  { list: 'volumes[]', field: 'image.reference', what: 'volume' },
] as const

export function isFieldPath(text: string): boolean {
  return text.split('.').every((step) => /^[\w-]+(\[\])?$/.test(step))
}

/** Every field that {@link imagesIn} looks at. */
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

/** Takes the place of what cannot be walked through, so that it is denied and not skipped. */
const wrongType = Symbol('wrong type')

/** Calls `found` with each value that the steps from `at` on lead to. */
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

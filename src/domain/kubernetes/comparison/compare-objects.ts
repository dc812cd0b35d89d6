/** Compares a workload, a pod or a ConfigMap with its object in a release, without what the cluster adds to it. */
import { templateAround } from '../images.js'
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { firstDifference, firstOf, imageIdOf, itemName, own } from './first-difference.js'
import { isNamedIn, type Injected } from './injected.js'

type Members = Readonly<Record<string, unknown>>

/** An object, with the fields of its pod specs. */
export interface Workload {
  readonly kind: string
  readonly object: unknown
  readonly podSpecs: readonly string[]
}

interface Template {
  /** The field of the pod spec. */
  readonly field: string
  readonly metadata: unknown
  readonly spec: Members
}

function templatesOf({ object, podSpecs }: Workload): readonly Template[] {
  return podSpecs.flatMap((field) => {
    const around = templateAround(field)
    return valuesAt(object, around ?? field).map((value) => ({
      field,
      metadata: around === null ? undefined : own(value, 'metadata'),
      spec: membersOf(around === null ? value : own(value, 'spec')),
    }))
  })
}

function valuesAt(object: unknown, field: string): readonly unknown[] {
  let values: readonly unknown[] = [object]
  for (const step of field.split('.')) {
    const found = values.map((value) => own(value, step.replace('[]', '')))
    values = step.endsWith('[]') ? found.flatMap(listOf) : found.filter((one) => one != null)
  }
  return values
}

/** Returns the first field in which a workload or a pod that somebody sends differs from the released one, or null. */
export function workloadDifference(released: Workload, given: Workload): string | null {
  const ones = templatesOf(released)
  const others = templatesOf(given)
  const inTemplates = firstOf(others.entries(), ([at, other]) => {
    const one = ones[at]
    if (one === undefined || (released.kind === given.kind && one.field !== other.field)) {
      return other.field
    }
    return specDifference(released, one, given, other, {}) ?? metadataDifference(one, other)
  })
  const claims = (of: Workload): unknown =>
    claimsOf(of).map((claim) => ({ name: claimName(claim), spec: own(claim, 'spec') }))
  return (
    inTemplates ??
    ones[others.length]?.field ??
    within('spec.volumeClaimTemplates', firstDifference(claims(released), claims(given), ''))
  )
}

/** The same for what a controller makes from a released workload. Its labels and annotations are the controller's. */
export function childDifference(
  owner: Workload,
  child: Workload,
  injected: Injected,
): string | null {
  const [other] = templatesOf(child)
  if (other === undefined) return 'spec'
  const found = templatesOf(owner).map((one) => specDifference(owner, one, child, other, injected))
  return found.includes(null) ? null : (found[0] ?? other.field)
}

/** Reports whether a controller's object runs the workload's images. If not, it was not made from that version. */
export function runsImagesOf(owner: Workload, child: Workload): boolean {
  const imagesOf = ({ spec }: Template): readonly string[] =>
    listOf(spec['containers']).map((container) => imageIdOf(textOf(own(container, 'image'))))
  const running = new Set(templatesOf(child).flatMap(imagesOf))
  return templatesOf(owner).some((one) => imagesOf(one).every((image) => running.has(image)))
}

export function dataDifference(released: unknown, given: unknown): string | null {
  // Nobody can undo this, so it would keep out the data of a rollback and of every later release.
  if (own(given, 'immutable') === true && own(released, 'immutable') !== true) return 'immutable'
  return firstOf(['data', 'binaryData'], (field) => {
    const one = membersOf(own(released, field))
    const other = membersOf(own(given, field))
    // Base64 in a manifest may be broken into lines.
    const contentOf = (value: unknown): unknown =>
      field === 'data' ? (value ?? '') : textOf(value).replace(/[\r\n]/g, '')
    return firstOf([...Object.keys(one), ...Object.keys(other)], (key) => {
      const isInBoth = Object.hasOwn(one, key) && Object.hasOwn(other, key)
      return isInBoth && contentOf(one[key]) === contentOf(other[key]) ? null : `${field}[${key}]`
    })
  })
}

/** Set by `kubectl rollout restart`, and by the API server in a Job. */
const addedToTemplates = {
  annotations: ['kubectl.kubernetes.io/restartedAt'],
  labels: ['controller-uid', 'job-name'].flatMap((name) => [name, `batch.kubernetes.io/${name}`]),
}

/** Labels choose network policies, and annotations steer injectors, so both count. */
function metadataDifference(released: Template, given: Template): string | null {
  return firstOf(Object.entries(addedToTemplates), ([name, added]) => {
    const of = ({ metadata }: Template): Members => without(own(metadata, name), added)
    const found = firstDifference(of(released), of(given), name)
    return within(given.field.replace(/spec$/, `metadata.${name}`), found)
  })
}

/** Admission plugins, the DaemonSet controller and batch queues say where and when a pod runs. */
const placement = [
  'nodeName',
  'nodeSelector',
  'affinity',
  'tolerations',
  'topologySpreadConstraints',
  'schedulerName',
  'schedulingGates',
  'priority',
  'priorityClassName',
  'preemptionPolicy',
  'overhead',
]

function specDifference(
  owner: Workload,
  released: Template,
  child: Workload,
  given: Template,
  injected: Injected,
): string | null {
  if (isOverfull(given.spec)) return given.field
  const [one, other] =
    child.kind === 'Pod'
      ? podSpecs(owner, released, child, given.spec, injected)
      : [released.spec, given.spec]
  return within(given.field, firstDifference(settled(one), settled(other), 'spec'))
}

/** No pod spec or container has as many fields. Copying a hostile one for each earlier release would take seconds. */
function isOverfull(object: Members): boolean {
  return Object.keys(object).length > 256
}

/** Resolves the old name of `serviceAccountName`. The StatefulSet controller reorders volumes, which changes nothing. */
function settled({ serviceAccount, serviceAccountName, volumes, ...spec }: Members): Members {
  const sorted = listOf(volumes)
    .map((volume) => ({ name: itemName(volume), volume }))
    .sort((one, other) => Number(one.name > other.name) - Number(one.name < other.name))
  return {
    ...spec,
    serviceAccountName: textOf(serviceAccountName) || textOf(serviceAccount) || 'default',
    volumes: Array.isArray(volumes) ? sorted.map(({ volume }) => volume) : volumes,
  }
}

/** Returns the spec that the pod should have and the one that it has, both without what may differ. */
function podSpecs(
  owner: Workload,
  released: Template,
  pod: Workload,
  given: Members,
  injected: Injected,
): readonly [Members, Members] {
  const isIndexed = [owner.object, own(own(owner.object, 'spec'), 'jobTemplate')].some(
    (job) => own(own(job, 'spec'), 'completionMode') === 'Indexed',
  )
  const isNumbered = isIndexed || owner.kind === 'StatefulSet.apps'
  const free = isNumbered ? [...placement, 'hostname', 'subdomain'] : placement
  const expected = without(released.spec, free)
  const podName = itemName(own(pod.object, 'metadata'))
  const claimed = claimsOf(owner).map(claimName)
  const volumes = [
    ...listOf(expected['volumes']).filter((volume) => !claimed.includes(itemName(volume))),
    ...claimed.map((name) => ({
      name,
      persistentVolumeClaim: { claimName: `${name}-${podName}` },
    })),
  ]
  const hasToken = expected['automountServiceAccountToken'] !== false
  const token = hasToken ? listOf(given['volumes']).find(isTokenVolume) : undefined
  const tokenMount = { name: itemName(token), mountPath: tokenPath, readOnly: true }
  const isAddedMount = (mount: unknown): boolean =>
    isNamedIn(injected.volumes, itemName(mount)) ||
    (token !== undefined && firstDifference(tokenMount, mount, 'volumeMounts') === null)
  const isAddedVariable = (variable: unknown): boolean =>
    isNamedIn(injected.env, itemName(variable)) ||
    (isIndexed && itemName(variable) === 'JOB_COMPLETION_INDEX')

  const containers = (list: string): unknown => {
    const ones = listOf(expected[list])
    const isAdded = (one: unknown): boolean => isNamedIn(injected.containers, itemName(one))
    const others = withoutAdded(given[list], ones, isAdded)
    if (!Array.isArray(others)) return others
    return listOf(others).map((other, at) => {
      const one = membersOf(ones[at])
      if (!isObject(other) || at >= ones.length || isOverfull(other)) return other
      return {
        ...other,
        env: withoutAdded(other['env'], one['env'], isAddedVariable),
        volumeMounts: withoutAdded(other['volumeMounts'], one['volumeMounts'], isAddedMount),
      }
    })
  }
  const isAddedVolume = (volume: unknown): boolean =>
    volume === token || isNamedIn(injected.volumes, itemName(volume))
  const inPod = (list: string): unknown =>
    listOf(expected[list]).map((container) => asInPod(membersOf(container), released))
  return [
    {
      ...expected,
      volumes,
      containers: inPod('containers'),
      initContainers: inPod('initContainers'),
    },
    {
      ...without(given, free),
      volumes: withoutAdded(given['volumes'], volumes, isAddedVolume),
      containers: containers('containers'),
      initContainers: containers('initContainers'),
    },
  ]
}

const appArmorTypes: Members = { 'runtime/default': 'RuntimeDefault', unconfined: 'Unconfined' }

/** Adds what the API server derives for a pod: host ports on the host's network, and AppArmor from its annotation. */
function asInPod(container: Members, { spec, metadata }: Template): Members {
  const onHost = (port: unknown): Members => ({
    ...membersOf(port),
    hostPort: own(port, 'containerPort'),
  })
  const annotation = `container.apparmor.security.beta.kubernetes.io/${itemName(container)}`
  const profile = textOf(own(own(metadata, 'annotations'), annotation))
  const appArmorProfile = profile.startsWith('localhost/')
    ? { type: 'Localhost', localhostProfile: profile.slice('localhost/'.length) }
    : { type: own(appArmorTypes, profile) }
  const ofPod = own(spec['securityContext'], 'appArmorProfile')
  const isDerived = profile !== '' && firstDifference(ofPod, appArmorProfile, '') !== null
  return {
    ...container,
    ...(spec['hostNetwork'] === true && { ports: listOf(container['ports']).map(onHost) }),
    ...(isDerived && {
      securityContext: { appArmorProfile, ...membersOf(container['securityContext']) },
    }),
  }
}

const tokenPath = '/var/run/secrets/kubernetes.io/serviceaccount'

const tokenSources = [
  { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
  { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  {
    downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] },
  },
]

/** The name alone proves nothing, because anybody can give it to another volume. */
function isTokenVolume(volume: unknown): boolean {
  const name = itemName(volume)
  const token = { name, projected: { sources: tokenSources } }
  return name.startsWith('kube-api-access-') && firstDifference(token, volume, 'volumes') === null
}

/** An item that the release has is always compared, also if its name is among the added ones. */
function withoutAdded(
  given: unknown,
  released: unknown,
  isAdded: (item: unknown) => boolean,
): unknown {
  if (!Array.isArray(given)) return given
  const names = new Set(listOf(released).map(itemName))
  return listOf(given).filter((item) => names.has(itemName(item)) || !isAdded(item))
}

function claimsOf({ kind, object }: Workload): readonly unknown[] {
  return kind === 'StatefulSet.apps' ? valuesAt(object, 'spec.volumeClaimTemplates[]') : []
}

function claimName(claim: unknown): string {
  return itemName(own(claim, 'metadata'))
}

function without(object: unknown, names: readonly string[]): Members {
  return Object.fromEntries(
    Object.entries(membersOf(object)).filter(([name]) => !names.includes(name)),
  )
}

function within(field: string, found: string | null): string | null {
  return found === null ? null : `${field}${found}`
}

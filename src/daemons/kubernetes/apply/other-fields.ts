/**
 * Compares what admission leaves free, such as a Service, a role or `replicas`. Here the cluster adds much. So an object
 * must have what the release states, and nothing else that came from a manifest.
 */
import { amountOf, templateAround } from '../../../domain/kubernetes/index.js'
import { isObject, listOf, membersOf } from '../../../base/unknown-json.js'
import { firstOf, itemName, own } from '../../../domain/kubernetes/comparison/index.js'
import { isToolMark, ownersOfItem, ownersOfMember, type Owner } from './field-owners.js'
import { fieldManager, type LiveObject } from './kubectl.js'
import { digestAnnotation, kindOf, podSpecsOf } from './objects.js'

/** The next two tables list every default that the API server adds to these kinds. */
const knownKinds =
  /^(Service|ServiceAccount|\w+\.(apps|batch|policy|rbac\.authorization\.k8s\.io)|(Ingress|NetworkPolicy)\.networking\.k8s\.io)$/

const usualValues: Readonly<Record<string, readonly unknown[]>> = {
  type: ['ClusterIP', 'RollingUpdate'],
  protocol: ['TCP'],
  sessionAffinity: ['None'],
  internalTrafficPolicy: ['Cluster'],
  externalTrafficPolicy: ['Cluster'],
  allocateLoadBalancerNodePorts: [true],
  timeoutSeconds: [10_800],
  maxSurge: ['25%'],
  maxUnavailable: ['25%', 1],
  progressDeadlineSeconds: [600],
  revisionHistoryLimit: [10],
  podManagementPolicy: ['OrderedReady'],
  whenDeleted: ['Retain'],
  whenScaled: ['Retain'],
  apiGroup: ['rbac.authorization.k8s.io'],
  completions: [1],
  parallelism: [1],
  completionMode: ['NonIndexed'],
  backoffLimit: [6, 2 ** 31 - 1],
  concurrencyPolicy: ['Allow'],
  status: ['True'],
  successfulJobsHistoryLimit: [3],
  failedJobsHistoryLimit: [1],
}

const derived =
  /\.(clusterIPs?|ipFamilies|ipFamilyPolicy|nodePort|healthCheckNodePort|targetPort|policyTypes|podReplacementPolicy)$/

/** Autoscalers set the first, and engines add labels of their own. */
const mayBeAdded = /^\.(spec\.replicas|metadata\.labels\.)/

const notCompared =
  /^\.(apiVersion$|status$|metadata\.(?!labels|annotations)|spec\.volumeClaimTemplates$)/

/** The ways to what admission leaves free in a template, though a release may state it. */
const freeInTemplate =
  /^(\.spec)?(\.imagePullSecrets.*|\.(containers|initContainers)(\.resources.*)?)?$/

interface Place {
  readonly kind: string
  /** Such as `.spec.ports.name`. */
  readonly path: string
  readonly templates: readonly string[]
  readonly owners: readonly Owner[]
}

/** Returns the first field that differs, or null. */
export function otherDifference(
  wanted: LiveObject,
  live: unknown,
  owners: readonly Owner[],
): string | null {
  const templates = podSpecsOf(wanted).map((spec) => `.${templateAround(spec) ?? spec}`)
  const place = { kind: kindOf(wanted), path: '', templates, owners }
  return differenceAt(wanted, live, place)?.slice(1) ?? null
}

function differenceAt(wanted: unknown, live: unknown, place: Place): string | null {
  if (wanted === live || !isCompared(place)) return null
  if (Array.isArray(wanted ?? live)) return inLists(listOf(wanted), listOf(live), place)
  if (isObject(wanted ?? live)) return inObjects(wanted, live, place)
  const isUnset = wanted == null || wanted === '' || (wanted === 0 && derived.test(place.path))
  return (isUnset ? isSurplus(live, place) : isChanged(wanted, live, place)) ? '' : null
}

function isCompared({ kind, path, templates }: Place): boolean {
  if (kind === 'ConfigMap' && /^\.(data|binaryData)$/.test(path)) return false
  const template = templates.find((one) => path.startsWith(`${one}.`))
  return template === undefined
    ? !notCompared.test(path)
    : freeInTemplate.test(path.slice(template.length))
}

function inObjects(wanted: unknown, live: unknown, place: Place): string | null {
  // An empty selector selects everything, and an absent one nothing.
  const isPeer = /^\.spec\.(ingress\.from|egress\.to)\.\w+Selector$/.test(place.path)
  if (isPeer && isObject(wanted) !== isObject(live)) return ''
  return firstOf(Object.keys({ ...membersOf(wanted), ...membersOf(live) }), (name) => {
    const isMark = name === digestAnnotation || isToolMark(name)
    if (isMark && place.path.startsWith('.metadata.')) return null
    const owners = ownersOfMember(place.owners, name)
    const inner = { ...place, path: `${place.path}.${name}`, owners }
    const found = differenceAt(own(wanted, name), own(live, name), inner)
    return found === null ? null : `.${name}${found}`
  })
}

function inLists(
  wanted: readonly unknown[],
  live: readonly unknown[],
  place: Place,
): string | null {
  const all = live.map((item) => ({ item, owners: ownersOfItem(place.owners, item) }))
  // Others append items, such as the pull secrets of an account.
  const names = new Set(wanted.map(itemName))
  const isEdited = wanted.length > 0 && place.owners.every(({ role }) => role === 'person')
  const items = all.filter(
    ({ item, owners }) => isEdited || names.has(itemName(item)) || owners.some(installs),
  )
  const hasNoDefault =
    wanted.length > 0 || (knownKinds.test(place.kind) && !derived.test(place.path))
  if (items.length !== wanted.length && hasNoDefault) return isClustersChoice(place) ? null : ''
  return firstOf(items.entries(), ([n, { item, owners }]) => {
    const found = differenceAt(wanted[n], item, { ...place, owners })
    return found === null ? null : `[${itemName(item) || n}]${found}`
  })
}

const installs = ({ role }: Owner): boolean => role === 'installer'

function isSurplus(live: unknown, { kind, path, owners }: Place): boolean {
  if (!live || kind === 'Namespace' || mayBeAdded.test(path) || derived.test(path)) return false
  if (listOf(own(usualValues, path.slice(path.lastIndexOf('.') + 1))).includes(live)) return false
  return owners.some((owner) => installs(owner) && (owner.isExplicit || knownKinds.test(kind)))
}

function isChanged(wanted: unknown, live: unknown, place: Place): boolean {
  // The API server drops most zero values.
  if (live === undefined) return Boolean(wanted) || place.path === '.automountServiceAccountToken'
  // As labels, 1.10 and 1.1 differ.
  const isText = /\.(labels|annotations|selector|matchLabels)\./.test(place.path)
  if (!isText && amountOf(wanted) === amountOf(live)) return false
  // Anybody who edits a field becomes its owner. If that is still the agent, the API server has rewritten the value.
  return !place.owners.some(({ manager }) => manager === fieldManager) && !isClustersChoice(place)
}

/** Such as the count of an autoscaler, or the certificate that is injected into a webhook's configuration. */
function isClustersChoice({ kind, path, owners }: Place): boolean {
  const isOpen = path === '.spec.replicas' || !knownKinds.test(kind)
  return isOpen && owners.length > 0 && owners.every(({ role }) => role === 'controller')
}

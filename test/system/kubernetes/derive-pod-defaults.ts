/** Asks a real API server what it makes of every field of a pod. The fields come from its OpenAPI document. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import https from 'node:https'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { isObject } from '../../../src/base/unknown-json.js'
import { at } from '../../../src/daemons/kubernetes/apply/objects.js'

interface Schema {
  readonly $ref?: string
  readonly allOf?: readonly Schema[]
  readonly type?: string
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
}

const quantity = '1024Mi'

/** The value of each type in the three pods that are sent. Each of them has every object and list. */
const fillings = {
  absent: {},
  zero: { string: '', integer: 0, boolean: false, IntOrString: 0 },
  set: { string: 'a', integer: 7, boolean: true, IntOrString: 7, Quantity: quantity },
}

/** An admission plugin refuses or sets the first four. No pod is created with the others. */
const unasked = new Set([
  'priority',
  'priorityClassName',
  'preemptionPolicy',
  'runtimeClassName',
  'ephemeralContainers',
  'managedFields',
  'ownerReferences',
])

function specWith(schemas: unknown, filling: Readonly<Record<string, unknown>>): unknown {
  const build = ({ $ref, allOf, type = '', items, properties }: Schema): unknown => {
    if (allOf) return build(allOf[0]!)
    if ($ref !== undefined) {
      const scalar = /\.(Quantity|IntOrString|Time)$/.exec($ref)?.[1]
      return scalar ? filling[scalar] : build(at(schemas, $ref.split('/').at(-1)!) as Schema)
    }
    if (items) return [build(items)].filter(isObject)
    if (!properties) return filling[type]
    const fields = Object.entries(properties).filter(([name]) => !unasked.has(name))
    return Object.fromEntries(fields.map(([name, schema]) => [name, build(schema)]))
  }
  return JSON.parse(JSON.stringify(build({ $ref: 'io.k8s.api.core.v1.PodSpec' })))
}

export interface Trial {
  readonly sent: unknown
  readonly made: unknown
}

export type Trials = Readonly<Record<keyof typeof fillings, Trial>>

/** No valid pod has every field. A mutating webhook gets the pod with its defaults, and before it is validated. */
export async function tryEveryField(api: KubernetesApi): Promise<Trials> {
  const seen = new Map<unknown, unknown>()
  const files = await api.issue('recorder')
  const tls = { cert: await readFile(files.certificate), key: await readFile(files.key) }
  const server = https.createServer(tls, (request, response) => {
    void json(request).then((review) => {
      seen.set(at(review, 'request', 'name'), at(review, 'request', 'object', 'spec'))
      response.writeHead(400).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { body } = await api.request('GET', '/openapi/v3/api/v1')
  const trial = async (name: keyof Trials): Promise<Trial> => {
    const sent = specWith(at(body, 'components', 'schemas'), fillings[name])
    const pod = { metadata: { name, labels: { recorded: 'yes' } }, spec: sent }
    await api.until('the recorder to be called', async () => {
      const answer = await api.request('POST', '/api/v1/namespaces/default/pods?dryRun=All', pod)
      if (!seen.has(name) && answer.status !== 422) throw new Error(answer.message)
      return seen.has(name)
    })
    // An admission plugin appends tolerations.
    const made = seen.get(name) as { tolerations: unknown[] }
    return { sent, made: { ...made, tolerations: made.tolerations.slice(0, 1) } }
  }
  try {
    await register(api, (server.address() as AddressInfo).port)
    return { absent: await trial('absent'), zero: await trial('zero'), set: await trial('set') }
  } finally {
    server.close().closeAllConnections()
  }
}

async function register(api: KubernetesApi, port: number): Promise<void> {
  const webhook = {
    name: 'recorder.example.org',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    objectSelector: { matchLabels: { recorded: 'yes' } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    clientConfig: { url: `https://127.0.0.1:${port}`, caBundle: btoa(api.ca) },
  }
  await api.create('/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations', {
    metadata: { name: 'recorder' },
    webhooks: [webhook],
  })
}

function leavesOf(value: unknown, path = 'spec'): (readonly [string, unknown])[] {
  if (Array.isArray(value)) return value.flatMap((item) => leavesOf(item, path))
  if (!isObject(value)) return [[path, value]]
  return Object.entries(value).flatMap(([name, inner]) => leavesOf(inner, `${path}.${name}`))
}

export interface Field {
  /** The parent's name and its own. Several fields can have the same. */
  readonly rule: string
  readonly usual: unknown
  readonly isUnsetIfZero: boolean
  readonly isQuantity: boolean
}

export function fieldsIn({ absent, zero, set }: Trials): readonly Field[] {
  const ifAbsent = new Map(leavesOf(absent.made))
  const ifZero = new Map(leavesOf(zero.made))
  return leavesOf(set.sent).map(([path, value]) => ({
    rule: path.split('.').slice(-2).join('.'),
    usual: ifAbsent.get(path) === '' ? undefined : ifAbsent.get(path),
    isUnsetIfZero: typeof value !== 'string' && ifZero.get(path) === ifAbsent.get(path),
    isQuantity: value === quantity,
  }))
}

export function sourceOf(fields: readonly Field[]): string {
  const distinct = [...new Map(fields.map((field) => [field.rule, field])).values()]
  const sorted = distinct.sort((one, other) => (one.rule < other.rule ? -1 : 1))
  const rules = (flag: 'isUnsetIfZero' | 'isQuantity'): string =>
    JSON.stringify(sorted.filter((field) => field[flag]).map(({ rule }) => rule))
  const defaults = sorted.flatMap(({ rule, usual }) => (usual === undefined ? [] : [[rule, usual]]))
  return `/**
 * What a real API server makes of the fields of a pod. Do not edit this file. To write it again, run
 * \`RECORD_POD_DEFAULTS=1 npm test -- test/system/kubernetes\`, and format it.
 */

/** What an absent field means. */
export const defaults: ReadonlyMap<string, unknown> = new Map<string, unknown>(${JSON.stringify(defaults)})

/** Here false or 0 is the same as no value. Elsewhere it is not: \`runAsUser: 0\` is root. */
export const unsetIfZero: ReadonlySet<string> = new Set(${rules('isUnsetIfZero')})

export const quantities: ReadonlySet<string> = new Set(${rules('isQuantity')})
`
}

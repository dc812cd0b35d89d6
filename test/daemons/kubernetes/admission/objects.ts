/** Images, Kubernetes objects and reviews of them, for the tests and the benchmark of the webhook. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import { objectKeyOf, objectNameOf } from '../../../../src/domain/kubernetes/index.js'
import { deploymentPath, deploymentValue } from '../../../../src/domain/deployments/index.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'

export const digestOf = (n: number): string => `sha256:${n.toString(16).padStart(64, 'a')}`
export const imageOf = (n: number): string => `registry.example/shop@${digestOf(n)}`
export const pathOf = (n: number, target = 'prod/shop'): string =>
  deploymentPath({ target, digest: digestOf(n) })

/** Returns the values that a change sets to approve these images. */
export function approvalsOf(
  numbers: readonly number[],
  target = 'prod/shop',
): Record<string, Json> {
  return Object.fromEntries(
    numbers.map((n) => [
      pathOf(n, target),
      deploymentValue({ artifact: 'registry.example/shop', digest: digestOf(n), target }),
    ]),
  )
}

/** Returns the value of a release with these objects. */
export function releaseOf(objects: readonly object[], target = 'prod/shop') {
  const plain = JSON.parse(JSON.stringify(objects)) as readonly JsonObject[]
  const entries = plain.map((object) => [objectKeyOf(objectNameOf(object)!), object] as const)
  return { format: 1, target, objects: Object.fromEntries(entries) }
}

export function podSpec(image: unknown, more: object = {}): object {
  return { containers: [{ name: 'web', image }], ...more }
}

export function pod(image: unknown, more: object = {}, name = 'web'): object {
  return { metadata: { name }, spec: podSpec(image, more) }
}

/** Returns an AdmissionReview as the API server posts it. */
export function reviewBody(object: object, request: object = {}): object {
  return {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'uid-1',
      operation: 'CREATE',
      namespace: 'shop',
      object,
      kind: { group: '', version: 'v1', kind: 'Pod' },
      userInfo: { username: 'mallory' },
      ...request,
    },
  }
}

export interface Response {
  readonly uid: string
  readonly allowed: boolean
  readonly status?: { readonly code: number; readonly message: string }
  readonly warnings?: readonly string[]
  readonly auditAnnotations: { readonly reason: string; readonly changes?: string }
}

/** Posts a review. A string body is sent unchanged. */
export async function post(
  url: string,
  body: object | string,
  options: https.RequestOptions,
): Promise<{ readonly status: number; readonly response: Response }> {
  const headers = { 'content-type': 'application/json' }
  const request = https.request(url, { method: 'POST', headers, agent: false, ...options })
  request.end(typeof body === 'string' ? body : JSON.stringify(body))
  const [answer] = (await once(request, 'response')) as [IncomingMessage]
  const { response } = JSON.parse(await text(answer)) as { response: Response }
  return { status: answer.statusCode ?? 0, response }
}

/** A small release, and edits of it. */
import { objectKeyOf, objectNameOf, releasePath } from '../../src/domain/kubernetes/index.js'
import { deploymentPath, deploymentValue } from '../../src/domain/deployments/index.js'
import { sha256OfText, type Json, type JsonObject } from '../../src/core/signing/index.js'

export const shopPath = releasePath('prod/shop')

export const imageOf = (name: string, registry = 'registry.example'): string =>
  `${registry}/${name}@sha256:${sha256OfText(name)}`

export function approvalOf(name: string, target = 'prod/shop'): readonly [string, JsonObject] {
  const key = { target, digest: `sha256:${sha256OfText(name)}` }
  return [deploymentPath(key), deploymentValue({ ...key, artifact: `registry.example/${name}` })]
}

export function objectOf(kind: string, name: string, rest: JsonObject = {}): JsonObject {
  const [bare = '', ...group] = kind.split('.')
  const apiVersion = group.length === 0 ? 'v1' : `${group.join('.')}/v1`
  return { apiVersion, kind: bare, metadata: { name }, ...rest }
}

export interface WebEdits {
  readonly name?: string
  readonly spec?: JsonObject
  readonly pod?: JsonObject
  /** Undefined removes a field. */
  readonly container?: Readonly<Record<string, Json | undefined>>
}

export function web({ name = 'web', spec, pod, container }: WebEdits = {}): JsonObject {
  const main = {
    name,
    image: imageOf(`${name}:1.3.0`),
    command: ['/bin/web', 'serve'],
    env: [
      { name: 'MODE', value: 'live' },
      { name: 'REGION', value: 'north' },
    ],
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
    resources: { limits: { memory: '256Mi' } },
    ...container,
  }
  const labels = { app: name }
  return objectOf('Deployment.apps', name, {
    spec: {
      replicas: 10,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [JSON.parse(JSON.stringify(main)) as Json], ...pod },
      },
      ...spec,
    },
  })
}

export function definition(fields: number, type = 'string'): JsonObject {
  const properties = Object.fromEntries(
    Array.from({ length: fields }, (_, at) => [
      `field${at}`,
      { type, description: 'x'.repeat(60) },
    ]),
  )
  return definitionWith({ openAPIV3Schema: { properties } })
}

export function definitionWith(schema: Json, served = true): JsonObject {
  return objectOf('CustomResourceDefinition.apiextensions.k8s.io', 'carts.shop.example', {
    spec: { versions: [{ name: 'v1', served, schema }] },
  })
}

export function shopRelease(objects: readonly JsonObject[], commit?: string): JsonObject {
  return {
    format: 1,
    target: 'prod/shop',
    ...(commit !== undefined && { source: { repository: 'https://git.example/shop', commit } }),
    objects: Object.fromEntries(objects.map((one) => [objectKeyOf(objectNameOf(one)!), one])),
  }
}

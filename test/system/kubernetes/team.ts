/** Starts an API server for a test file, and gives each test a namespace, a chart and some objects. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import type { Test } from 'tap'
import { findProgram, KubernetesApi } from '../../../cluster/testing/harness/kubernetes-api.js'
import { standInForKubelet } from '../../../cluster/testing/harness/stand-in-kubelet.js'
import { at } from '../../../src/daemons/kubernetes/apply/objects.js'
import type { JsonObject } from '../../../src/core/signing/index.js'
import { imageOf } from '../../daemons/kubernetes/admission/objects.js'
import { objectOf, releaseAgents } from '../../daemons/kubernetes/apply/release-agent.js'

export type Platform = Awaited<ReturnType<typeof startPlatform>>

export async function startPlatform(t: Test) {
  const api = await KubernetesApi.start()
  api.runControllers()
  const kubelet = standInForKubelet(api)
  t.teardown(() => kubelet.stop().finally(() => api.stop()))
  const agentIn = await releaseAgents(t.testdir())

  const rbac = '/apis/rbac.authorization.k8s.io/v1'
  const metadata = { name: 'watcher' }
  await api.create(`${rbac}/clusterroles`, {
    metadata,
    rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['get'] }],
  })
  await api.create(`${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'User', ...metadata }],
  })

  /** No program gets the settings of the person who runs the tests. */
  const isolated = [
    '/usr/bin/env',
    '-i',
    `PATH=${process.env['PATH'] ?? ''}`,
    `HOME=${api.directory}`,
  ]

  return {
    api,
    agentIn,
    isolated,
    team: (t: Test, namespace: string) => team(t, namespace, api, isolated),
  }
}

async function team(t: Test, namespace: string, api: KubernetesApi, isolated: readonly string[]) {
  const chart = { 'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\n', templates: {} }
  const folder = t.testdir({ chart })
  await api.create('/api/v1/namespaces', { metadata: { name: namespace } })
  const where = ['--kubeconfig', api.kubeconfig, '--namespace', namespace]
  const kubectl = [...isolated, findProgram('kubectl'), ...where]
  const upgrade = [
    ...isolated,
    findProgram('helm'),
    ...where,
    'upgrade',
    '--install',
    'shop',
    './chart',
  ]
  const run = (...[program = '', ...words]: string[]) =>
    promisify(execFile)(program, words, { cwd: folder })
  const routeOf = (name: string): string => {
    const group = { deployments: 'apis/apps', jobs: 'apis/batch' }[path.dirname(name)] ?? 'api'
    return `/${group}/v1/namespaces/${namespace}/${name}`
  }
  const read = async (name: string) => (await api.request('GET', routeOf(name))).body
  return {
    folder,
    kubectl,
    upgrade,
    run,
    routeOf,
    read,
    watching: [...kubectl, '--as', 'watcher'],
    install: async (objects: readonly JsonObject[], ...flags: string[]) => {
      const text = objects.map((one) => `---\n# An object\n${JSON.stringify(one)}\n`).join('')
      await writeFile(path.join(folder, 'chart/templates/release.yaml'), text)
      await run(...upgrade, ...flags)
    },
    endJob: async (type: 'Complete' | 'Failed', name = 'migrate') => {
      await api.until('a new Job', async () => {
        const job = await read(`jobs/${name}`)
        return job['kind'] === 'Job' && at(job, 'status', 'conditions') === undefined
      })
      const now = new Date().toISOString()
      const types = [type === 'Failed' ? 'FailureTarget' : 'SuccessCriteriaMet', type]
      const conditions = types.map((type) => ({ type, status: 'True', message: 'It has ended' }))
      const status = {
        conditions,
        startTime: now,
        ...(type === 'Complete' && { completionTime: now }),
      }
      const answer = await api.request('PATCH', `${routeOf(`jobs/${name}`)}/status`, { status })
      t.equal(answer.status, 200, answer.message)
    },
  }
}

const main = { name: 'main', image: imageOf(1) }
export const privileged = { securityContext: { privileged: true } }

export function web(container = {}, spec = {}, pod = {}): JsonObject {
  const labels = { app: 'web' }
  const template = {
    metadata: { labels },
    spec: { containers: [{ ...main, ...container }], ...pod },
  }
  return objectOf(
    'Deployment.apps',
    'web',
    {},
    { spec: { selector: { matchLabels: labels }, template, ...spec } },
  )
}

export function job(name: string, hook?: string, container = {}): JsonObject {
  const annotations = {
    'helm.sh/hook': hook,
    'helm.sh/hook-delete-policy': 'hook-succeeded,hook-failed',
  }
  const template = { spec: { restartPolicy: 'Never', containers: [{ ...main, ...container }] } }
  return objectOf('Job.batch', name, hook ? { annotations } : {}, {
    spec: { ttlSecondsAfterFinished: 0, template },
  })
}

export const service = (more = {}) =>
  objectOf('Service', 'web', {}, { spec: { ports: [{ port: 80 }], ...more } })
export const settings = (data: object) => objectOf('ConfigMap', 'settings', {}, { data })
export const succeeded = { exit: 0, stdout: /rolled out/ }
export const absent = { code: 404 }

export function definition(kind: string, group: string, version = 'v1'): JsonObject {
  const plural = `${kind.toLowerCase()}s`
  const schema = {
    openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  }
  const versions = [{ name: version, served: true, storage: true, schema }]
  const spec = { group, scope: 'Namespaced', names: { plural, kind }, versions }
  return objectOf(
    'CustomResourceDefinition.apiextensions.k8s.io',
    `${plural}.${group}`,
    {},
    { spec },
  )
}

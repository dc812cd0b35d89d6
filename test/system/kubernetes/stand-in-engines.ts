/**
 * Imitates one round of Flux and of Argo CD with kubectl. Flux is modelled on `ssa/manager_apply.go` and
 * `kustomize_varsub.go` in fluxcd/pkg, and Argo CD on `controller/state.go`, `appcontroller.go` and `sync_context.go`.
 */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parseAllDocuments } from 'yaml'
import { isHook } from '../../../src/domain/kubernetes/index.js'
import {
  annotationOf,
  at,
  keyOf,
  liveObjectName,
} from '../../../src/daemons/kubernetes/apply/objects.js'
import type { JsonObject } from '../../../src/core/signing/index.js'
import type { Shop } from './manual-plans.js'
import { definition } from './team.js'

const objectsOf = (text: string): JsonObject[] =>
  parseAllDocuments(text).map((one) => one.toJS() as JsonObject)

export const pushed = (shop: Shop): Promise<string> =>
  shop.type('git', '-C', 'origin', 'show', 'main:shop-eu/release.yaml')

async function kubectl(
  shop: Shop,
  items: readonly JsonObject[],
  ...words: string[]
): Promise<void> {
  if (items.length === 0) return
  await writeFile(
    path.join(shop.folder, 'items.json'),
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  )
  await shop.run(...shop.kubectl, ...words, '--filename=items.json')
}

export async function kustomize(shop: Shop, text: string): Promise<JsonObject[]> {
  await writeFile(path.join(shop.folder, 'kustomization.yaml'), 'resources: [source.yaml]')
  await writeFile(path.join(shop.folder, 'source.yaml'), text)
  return objectsOf(await shop.type('kubectl', 'kustomize', '.'))
}

/** It substitutes variables, applies nothing if a dry run fails, replaces what is marked for that, and prunes. */
export function standInForFlux(shop: Shop): () => Promise<void> {
  const apply = [
    'apply',
    '--server-side',
    '--force-conflicts',
    '--field-manager=kustomize-controller',
  ]
  let inventory: readonly JsonObject[] = []
  return async () => {
    const objects = (await kustomize(shop, await pushed(shop))).map((one) =>
      annotationOf(one, 'kustomize.toolkit.fluxcd.io/substitute') === 'disabled'
        ? one
        : (JSON.parse(JSON.stringify(one).replace(/\$\{\w+\}/g, '')) as JsonObject),
    )
    for (const one of objects) {
      await kubectl(shop, [one], ...apply, '--dry-run=server').catch((thrown: unknown) => {
        if (annotationOf(one, 'kustomize.toolkit.fluxcd.io/force') !== 'enabled') throw thrown
        return kubectl(shop, [one], 'delete')
      })
    }
    await kubectl(shop, objects, ...apply)
    await kubectl(
      shop,
      inventory.filter((old) => !objects.map(keyOf).includes(keyOf(old))),
      'delete',
    )
    inventory = objects
  }
}

type Outcome = 'healthy' | 'unhealthy' | 'hook fails' | 'hook runs'

/**
 * It syncs only if no sync is running and an object other than a hook differs, and runs the hooks first. The test says how
 * the sync goes. A round resolves to false if it has begun none.
 */
export async function standInForArgo(shop: Shop): Promise<(outcome?: Outcome) => Promise<boolean>> {
  const { api } = shop
  const route = '/apis/argoproj.io/v1alpha1/namespaces/argocd/applications'
  await kubectl(shop, [definition('Application', 'argoproj.io', 'v1alpha1')], 'create')
  await api.create('/api/v1/namespaces', { metadata: { name: 'argocd' } })
  await api.until('the kind', async () => (await api.request('GET', route)).status === 200)
  await api.create(route, {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { name: 'shop-eu' },
  })
  const apply = ['apply', '--field-manager=argocd-controller']
  let applied: readonly JsonObject[] = []
  return async (outcome = 'healthy') => {
    const { body } = await api.request('GET', `${route}/shop-eu`)
    const objects = objectsOf(await pushed(shop))
    const hooks = objects.filter(isHook)
    const others = objects.filter((one) => !isHook(one))
    if (
      at(body, 'status', 'operationState', 'phase') === 'Running' ||
      isDeepStrictEqual(others, applied)
    )
      return false
    await kubectl(shop, hooks, 'delete', '--ignore-not-found')
    await kubectl(shop, hooks, ...apply)
    if (hooks.length > 0 && outcome !== 'hook runs')
      await shop.endJob(outcome === 'hook fails' ? 'Failed' : 'Complete')
    const isApplied = !outcome.startsWith('hook')
    if (isApplied) {
      await kubectl(shop, others, ...apply)
      applied = others
    }
    const phase = {
      healthy: 'Succeeded',
      unhealthy: 'Running',
      'hook runs': 'Running',
      'hook fails': 'Failed',
    }[outcome]
    const resources = (isApplied ? others : hooks).map((one) => ({
      ...liveObjectName(one),
      namespace: shop.namespace,
      version: 'v1',
      status: 'Synced',
      hookPhase: phase,
      ...(isHook(one) && { hookType: 'PreSync' }),
    }))
    const operationState = { phase, message: outcome, syncResult: { resources } }
    await api.request('PUT', `${route}/shop-eu`, { ...body, status: { operationState } })
    return true
  }
}

/** Writes a release where the team's deployment engine takes it from, and runs the plan's command. */
import { storedObject } from '../../../kubernetes/index.js'
import { textOf } from '../../../base/unknown-json.js'
import type { JsonObject } from '../../../signing/index.js'
import { runCommand } from '../../run-command.js'
import { placeFile, writeFailure, type EnginePlan } from '../../file-agent/index.js'
import { entriesOf, ownerOf } from './field-owners.js'
import type { Kubectl, LiveObject } from './kubectl.js'
import { mustBeKept } from './leftovers.js'
import {
  annotated,
  at,
  digestAnnotation,
  digestOf,
  isHookRun,
  keyOf,
  referenceTo,
  stepsOf,
} from './objects.js'
import type { Delivery } from './rollout.js'

/** How each engine marks its objects, and the annotation that keeps it from deleting one. */
const engines = [
  { mark: 'meta.helm.sh/release-name', keep: ['helm.sh/resource-policy', 'keep'] },
  {
    mark: 'argocd.argoproj.io/tracking-id',
    // Before version 3, its mark is a label that most charts set too.
    manager: /^argocd-/,
    keep: ['argocd.argoproj.io/sync-options', 'Prune=false'],
  },
  {
    mark: 'kustomize.toolkit.fluxcd.io/name',
    keep: ['kustomize.toolkit.fluxcd.io/prune', 'disabled'],
  },
] as const

/** An engine would otherwise delete a hook before the agent has seen how it ended. */
const lastingHook = {
  'helm.sh/hook-delete-policy': 'before-hook-creation',
  'argocd.argoproj.io/hook-delete-policy': 'BeforeHookCreation',
}

const annotationOf = (object: LiveObject, name: string): string =>
  textOf(at(object, 'metadata', 'annotations', name))

/** True for the account or role of a hook, if the engine deletes it when the hook has run. */
export function isTransient(object: JsonObject): boolean {
  return Object.keys(lastingHook).some((name) => /succeeded/i.test(annotationOf(object, name)))
}

/** The digest shows that the engine has applied this version, also if it only drops a field. */
export function forEngine(object: JsonObject): JsonObject {
  const kept = engines.map(({ keep: [name, value] }) => {
    const options = name.endsWith('options') ? annotationOf(object, name).split(',') : []
    return [name, [...new Set([...options.filter(Boolean), value])].join(',')] as const
  })
  return annotated(object, {
    [digestAnnotation]: digestOf(storedObject(object)),
    ...(mustBeKept(object) && Object.fromEntries(kept)),
    ...(isHookRun(object) && lastingHook),
  })
}

/** Helm would run `{{` and delete `<no value>`. YAML forbids the other characters, or reads them as line breaks. */
const misread = /\{(?=\{)|<(?=no value>)|[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g

/** Each document is JSON, which means the same to every reader of YAML. */
export function manifestText(objects: readonly JsonObject[]): string {
  const escaped = (found: string): string =>
    `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`
  const documents = stepsOf(objects)
    .flat()
    .map((object) => JSON.stringify(object, null, 2).replace(misread, escaped))
  return documents
    .map((text) => `---\n# Written by countersign agent. Do not edit.\n${text}\n`)
    .join('')
}

export interface HandOver {
  readonly kubectl: Kubectl
  readonly secrets: readonly JsonObject[]
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly warn: (text: string) => void
}

/** Each attempt of Helm runs the hooks again, so attempts become rare. */
const retryMs = { first: 500, most: 300_000 }

export function handOver(
  { to, reload }: EnginePlan,
  objects: readonly JsonObject[],
  options: HandOver,
): Delivery {
  let failed: Awaited<ReturnType<Delivery>> = null
  let [failures, retryAt] = [0, 0]
  return async () => {
    if (performance.now() < retryAt) return failed
    const why =
      (await endangeredSecret(options)) ??
      (await placeFile(to, Buffer.from(manifestText(objects))).then(
        () => null,
        (thrown: unknown) => writeFailure(to, thrown).message,
      ))
    if (why !== null) return { why, goesOn: false }
    // A rollback waits for the command, because Helm refuses every upgrade after one that was killed.
    const failure = reload === undefined ? null : await runCommand(reload, options.variables)
    if (failure === null) return null
    failed = { why: `the reload command ${failure}`, goesOn: true }
    retryAt = performance.now() + Math.min(retryMs.first * 2 ** failures++, retryMs.most)
    return failed
  }
}

/** The file has no Secrets, so an engine would delete those that it installed with the original chart. */
async function endangeredSecret({ kubectl, secrets, warn }: HandOver): Promise<string | null> {
  const { found, failure } = await kubectl.get(secrets.map(referenceTo))
  if (failure !== null) {
    if (!failure.includes('(Forbidden)')) return failure
    warn(`The file lacks ${secrets.map(keyOf).join(', ')}. Keep your engine from deleting Secrets.`)
  }
  for (const live of found) {
    const managers = entriesOf(live).map((entry) => ownerOf(entry).manager)
    for (const engine of engines) {
      const { mark, keep } = engine
      const isManaged = 'manager' in engine && managers.some((name) => engine.manager.test(name))
      const isMarked = ['annotations', 'labels'].some((part) => at(live, 'metadata', part, mark))
      if (!(isMarked || isManaged) || annotationOf(live, keep[0]).includes(keep[1])) continue
      return `your engine would delete ${keyOf(live)}, because a release has no data of Secrets. Annotate it with ${keep.join('=')}`
    }
  }
  return null
}

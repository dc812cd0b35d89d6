/** Reports what a pod starts to run, the rights that it gains, and the safeguards that it loses. */
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { contentOf } from '../changes/differences.js'
import { shownNames, type RiskWording } from '../changes/wording.js'
import type { Severity } from '../subject.js'
import { containersOf, valueAt, type ReleaseMembers, type ReleasePart } from './changed-releases.js'

/** A finding at a place within an object. */
export interface PlacedPod extends RiskWording {
  readonly at: string
}

/** `old` is undefined for a new workload. `registries` is empty for a first release. */
export function* checkPod(
  old: ReleasePart | undefined,
  pod: ReleasePart,
  registries: ReadonlySet<string>,
): Generator<PlacedPod> {
  // A workload that has run without a right is unlikely to need it.
  const grave = old === undefined ? 'medium' : 'high'
  yield* checkHost(old?.members, pod, grave)
  const earlier = new Map(old && containersOf(old))
  for (const [name, container] of containersOf(pod)) {
    const was = earlier.get(name)?.members
    yield* checkRights(was ?? {}, container, grave)
    yield* checkRegistry(container, registries)
    if (was !== undefined) yield* [...checkCommand(was, container), ...checkGuards(was, container)]
    else if (old !== undefined) yield command(container.at, `${nameOf(container)} is new`)
  }
}

const nameOf = ({ members }: ReleasePart): string =>
  `container ${shownNames([textOf(members['name'])])}`

const isSame = (one: unknown, other: unknown): boolean =>
  contentOf((one ?? null) as Json) === contentOf((other ?? null) as Json)

function privilege(at: string, what: string, severity: Severity): PlacedPod {
  const advice = 'Grant only the rights that the program needs.'
  return { ruleId: 'release.privileges', severity, at, what, advice }
}

const hostFields = { hostPID: 'processes', hostIPC: 'shared memory', hostNetwork: 'network' }

function* checkHost(
  old: ReleaseMembers | undefined,
  { at, members }: ReleasePart,
  grave: Severity,
): Generator<PlacedPod> {
  for (const [field, what] of Object.entries(hostFields)) {
    if (members[field] !== true || old?.[field] === true) continue
    yield privilege(`${at}.${field}`, `gives the pod the ${what} of its node`, grave)
  }
  const hostPathOf = (volume: unknown): unknown => membersOf(membersOf(volume)['hostPath'])['path']
  const mounted = new Set(listOf(old?.['volumes']).map(hostPathOf))
  for (const [index, path] of listOf(members['volumes']).map(hostPathOf).entries()) {
    if (typeof path !== 'string' || mounted.has(path)) continue
    const what = `gives the pod ${shownNames([path])} of its node`
    yield privilege(`${at}.volumes[${index}].hostPath`, what, grave)
  }
  const [was, is] = [old ?? members, members].map(
    (spec) => textOf(spec['serviceAccountName']) || textOf(spec['serviceAccount']) || 'default',
  ) as [string, string]
  if (was === is) return
  const what = `the pod gets the rights of ${shownNames([is])} instead of ${shownNames([was])}`
  yield privilege(`${at}.serviceAccountName`, what, 'medium')
}

/** Each of these is enough to take over the node. */
const graveCapabilities = /^(ALL|SYS_(ADMIN|MODULE|PTRACE|RAWIO)|DAC_READ_SEARCH|BPF)$/

function* checkRights(
  old: ReleaseMembers,
  container: ReleasePart,
  grave: Severity,
): Generator<PlacedPod> {
  const was = membersOf(old['securityContext'])
  const is = membersOf(container.members['securityContext'])
  const at = `${container.at}.securityContext`
  if (is['privileged'] === true && was['privileged'] !== true) {
    yield privilege(`${at}.privileged`, `${nameOf(container)} gets every right on its node`, grave)
  }
  const capabilitiesOf = ({ capabilities }: ReleaseMembers): readonly string[] =>
    listOf(membersOf(capabilities)['add']).map((name) =>
      textOf(name).toUpperCase().replace(/^CAP_/, ''),
    )
  // The restricted Pod Security Standard allows this one.
  const had = new Set([...capabilitiesOf(was), 'NET_BIND_SERVICE'])
  const gained = capabilitiesOf(is).filter((name) => !had.has(name))
  if (gained.length === 0) return
  const severity = gained.some((name) => graveCapabilities.test(name)) ? grave : 'medium'
  const what = `${nameOf(container)} gains ${shownNames(gained)}`
  yield privilege(`${at}.capabilities.add`, what, severity)
}

export function registryOf(image: string): string {
  const [first = '', second] = image.split('/', 2)
  const isHost = second !== undefined && (/[.:]/.test(first) || first === 'localhost')
  return isHost && first !== 'index.docker.io' ? first : 'docker.io'
}

function* checkRegistry(
  container: ReleasePart,
  registries: ReadonlySet<string>,
): Generator<PlacedPod> {
  const { image } = container.members
  if (typeof image !== 'string' || registries.size === 0 || registries.has(registryOf(image)))
    return
  yield {
    ruleId: 'release.registry',
    severity: 'medium',
    at: `${container.at}.image`,
    what: `comes from ${shownNames([registryOf(image)])}, which the old release does not use`,
    advice: 'Check who builds this image, and that the nodes can pull from there.',
  }
}

function command(at: string, what: string, severity: Severity = 'medium'): PlacedPod {
  const advice = 'Read it in the diff. With another command, the same image can do anything.'
  return { ruleId: 'release.command', severity, at, what, advice }
}

const probes = ['livenessProbe', 'readinessProbe', 'startupProbe']
const commandPlaces = [
  'lifecycle.postStart.exec',
  'lifecycle.preStop.exec',
  ...probes.map((probe) => `${probe}.exec`),
]

/** Commands can hold passwords, so none is quoted. */
function* checkCommand(old: ReleaseMembers, container: ReleasePart): Generator<PlacedPod> {
  const { at, members } = container
  for (const place of ['command', ...commandPlaces]) {
    const was = valueAt(old, place)
    const is = valueAt(members, place)
    if (isSame(was, is) || (is == null && place !== 'command')) continue
    const isTuned = place === 'command' && differsInOptions(was, is)
    yield isTuned
      ? command(`${at}.${place}`, `${nameOf(container)} gets other options`, 'low')
      : command(`${at}.${place}`, `${nameOf(container)} runs another command`)
  }
  if (isSame(old['args'], members['args'])) return
  yield differsInOptions(old['args'], members['args'])
    ? command(`${at}.args`, `${nameOf(container)} gets other options`, 'low')
    : command(`${at}.args`, `${nameOf(container)} gets other arguments`)
}

/** Options are settings, which the general rules compare. They often hold the version. */
function differsInOptions(was: unknown, is: unknown): boolean {
  const others = (words: unknown): readonly unknown[] =>
    listOf(words).filter((word) => !/^--?[\w.-]+(=\S*)?$/.test(textOf(word)))
  return isSame(others(was), others(is))
}

function* checkGuards(old: ReleaseMembers, container: ReleasePart): Generator<PlacedPod> {
  // Many teams remove limits on processor time on purpose, because they cause throttling.
  for (const place of [...probes, 'resources.limits.memory']) {
    if (valueAt(old, place) == null || valueAt(container.members, place) != null) continue
    const steps = place.split('.')
    const gone = steps.findIndex(
      (_, at) => valueAt(container.members, steps.slice(0, at + 1).join('.')) == null,
    )
    yield {
      ruleId: 'release.safeguard',
      severity: 'medium',
      at: `${container.at}.${steps.slice(0, gone + 1).join('.')}`,
      what: `${nameOf(container)} loses its ${place.replace('Probe', ' probe').replace(/^resources.*/, 'memory limit')}`,
      advice: 'Keep it. Without it, a bad version is noticed later and harms more.',
    }
  }
}

/** Chooses the tests of a release that use the product as its users do. */
import { commandModule, type Build } from './modules.js'

/** The beginnings of their paths. Version 0.4 has the library's tests under `client/`. */
const subjects = [
  'cli/',
  'library/',
  'client/config/',
  'client/openfeature/',
  'client/client.',
  'client/messages.',
  'daemons/exec/',
  'daemons/file-agent/',
  'daemons/mcp/',
  // These run the sessions of the manual, `gate` and `exec` on real nodes.
  'system/process/first-week.',
  'system/process/founding.',
  'system/process/example-service.',
  'system/process/service-lifecycle.',
  'system/process/deployments.',
  'system/process/exec',
]

/** `internal` has the files that reach neither the command nor an entry point of the package. */
export function releasedTests(
  release: Build,
  words: readonly string[],
): Record<'files' | 'internal', readonly string[]> {
  const named = [...release.modules.keys()]
    .filter(
      (file) =>
        file.endsWith('.test.js') && subjects.some((start) => file.startsWith(`test/${start}`)),
    )
    .map((file) => file.replace(/\.js$/, '.ts'))
    .filter((file) => words.length === 0 || words.some((word) => file.includes(word)))
    .sort()
  const files = named.filter((file) => usesEntryPoint(release, file))
  return { files, internal: named.filter((file) => !files.includes(file)) }
}

function usesEntryPoint({ modules, libraries }: Build, test: string): boolean {
  const reached = new Set([test.replace(/\.ts$/, '.js')])
  for (const file of reached) {
    if (!file.startsWith('src/')) modules.get(file)?.imports.forEach((next) => reached.add(next))
  }
  return [commandModule, 'cluster/harness/program.js', ...libraries.values()].some((entry) =>
    reached.has(entry),
  )
}

/** Which nodes run which build, for the page and the terminal. Different builds are normal during an upgrade. */
import { escapeLine } from '../wording/index.js'

/** Each is null if the node has not reported it. */
export interface NodeBuild {
  readonly version: string | null
  readonly commit: string | null
}

export interface BuildGroup extends NodeBuild {
  readonly nodes: readonly string[]
}

/** Returns one group for each pair of version and commit, in the order of their first nodes. */
export function groupByBuild(
  nodes: readonly (NodeBuild & { readonly id: string })[],
): BuildGroup[] {
  const groups = new Map<string, BuildGroup>()
  for (const { id, version, commit } of nodes) {
    const key = JSON.stringify([version, commit])
    groups.set(key, { version, commit, nodes: [...(groups.get(key)?.nodes ?? []), id] })
  }
  return [...groups.values()]
}

/** Shortens the hash of a commit, and keeps a suffix such as `-dirty`. */
export function buildText({ version, commit }: NodeBuild): string {
  if (version === null) return 'an unknown version'
  const short = commit?.replace(/(?<=^[0-9a-f]{12})[0-9a-f]+/, '') ?? 'not reported'
  return escapeLine(`${version}, commit ${short}`)
}

/** Returns a heading and a line for each build, or nothing if all nodes run the same one. */
export function differentBuildsLines(groups: readonly BuildGroup[]): readonly string[] {
  if (groups.length < 2) return []
  return [
    'The nodes run different builds. This is normal only during an upgrade.',
    ...groups.map((group) => `${escapeLine(group.nodes.join(', '))}: ${buildText(group)}`),
  ]
}

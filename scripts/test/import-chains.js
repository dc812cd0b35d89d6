/**
 * The import rules that are about chains of imports: those with `reachable` or `circular`. dependency-cruiser would
 * search the graph once for each pair of files and once for each import, which takes minutes.
 *
 * A graph maps each module to those that it imports. A chain lists modules, each of which imports the next.
 */

export const isAboutChains = ({ to }) => 'reachable' in to || 'circular' in to

function modulesMatching(graph, { path = '', pathNot = [], ...others }) {
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw new Error(`A rule about chains cannot have "${unknown}".`)
  const [wanted, unwanted] = [path, pathNot].map((given) => [given].flat().map((p) => RegExp(p)))
  return [...graph.keys()].filter(
    (name) => wanted.some((p) => p.test(name)) && !unwanted.some((p) => p.test(name)),
  )
}

/** Maps the starts to undefined, and each module that they reach to its importer on a shortest chain. */
function importersFrom(graph, starts) {
  const importers = new Map(starts.map((start) => [start, undefined]))
  // The loop also visits the entries that it adds.
  for (const name of importers.keys()) {
    for (const imported of graph.get(name) ?? []) {
      if (!importers.has(imported)) importers.set(imported, name)
    }
  }
  return importers
}

function chainsBetween(graph, starts, ends) {
  return starts.flatMap((start) => {
    const importers = importersFrom(graph, [start])
    const chainTo = (name) => (name === start ? [name] : [...chainTo(importers.get(name)), name])
    return ends.filter((end) => end !== start && importers.has(end)).map(chainTo)
  })
}

/** Returns at least one cycle of each group of modules that reach each other. */
function cyclesOf(graph) {
  const cycles = []
  const finished = new Set()
  const chain = []
  function visit(name) {
    if (finished.has(name)) return
    if (chain.includes(name)) {
      cycles.push([...chain.slice(chain.indexOf(name)), name])
      return
    }
    chain.push(name)
    for (const imported of graph.get(name) ?? []) visit(imported)
    finished.add(chain.pop())
  }
  for (const name of graph.keys()) visit(name)
  return cycles
}

/** Returns the chains that break the rule. A module that nothing reaches is a chain of one. */
export function chainsBreaking(graph, { from, to }) {
  const { reachable, ...target } = to
  if (reachable === undefined) {
    if (JSON.stringify([from, to]) === '[{},{"circular":true}]') return cyclesOf(graph)
    throw new Error('A rule about cycles must forbid all of them.')
  }
  const starts = modulesMatching(graph, from)
  const ends = modulesMatching(graph, target)
  if (reachable) return chainsBetween(graph, starts, ends)
  const importers = importersFrom(graph, starts)
  return ends.filter((end) => !importers.has(end)).map((end) => [end])
}

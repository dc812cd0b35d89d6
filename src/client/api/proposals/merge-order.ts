/** Merges the order of the names of one mapping: as it was, as a file has it now, and as the cluster has it now. */

type Names = readonly string[]

/**
 * Returns every name of `file` and `cluster` once, so the caller leaves out the deleted ones. The cluster's order holds
 * unless the file was reordered since `base`. A name that the file adds or moves follows the name before it in the file.
 */
export function mergeOrder(base: Names, file: Names, cluster: Names): Names {
  const shared = among(file, cluster)
  const staying = new Set(
    isReordered(base, among(cluster, file)) && !isReordered(base, shared)
      ? among(shared, base)
      : longestInOrder(shared, cluster),
  )
  const first: string[] = []
  const runs = new Map<string, string[]>()
  let run = first
  for (const name of file) {
    if (staying.has(name)) runs.set(name, (run = []))
    run.push(name)
  }
  const inFile = new Set(file)
  return [...first, ...cluster.flatMap((name) => runs.get(name) ?? (inFile.has(name) ? [] : name))]
}

/** Reports whether the names that both lists have are in another order. */
export function isReordered(one: Names, other: Names): boolean {
  const theirs = among(other, one)
  return among(one, other).some((name, index) => name !== theirs[index])
}

export function among(names: Names, others: Iterable<string>): Names {
  const known = new Set(others)
  return names.filter((name) => known.has(name))
}

interface Chain {
  readonly name: string
  readonly rank: number
  readonly previous: Chain | undefined
}

/** Finds the most names that need not move: a longest increasing subsequence of their ranks in `order`. */
function* longestInOrder(names: Names, order: Names): Iterable<string> {
  const ranks = new Map(order.map((name, rank) => [name, rank]))
  const ends: Chain[] = []
  for (const name of names) {
    const rank = ranks.get(name) ?? 0
    let low = 0
    let high = ends.length
    while (low < high) {
      const middle = (low + high) >> 1
      if ((ends[middle]?.rank ?? 0) < rank) low = middle + 1
      else high = middle
    }
    ends[low] = { name, rank, previous: ends[low - 1] }
  }
  for (let link = ends.at(-1); link !== undefined; link = link.previous) yield link.name
}

export type Some<T> = readonly [T, ...T[]]

/** Concurrent calls are limited, because a node limits them per caller. */
const callsAtOnce = 8

/** Empties `ids`. Each call that ends makes room for the next, so the node works while this process verifies. */
export async function inGroups(
  ids: string[],
  size: number,
  call: (group: Some<string>) => Promise<void>,
): Promise<void> {
  const work = async (): Promise<void> => {
    for (let id = ids.shift(); id !== undefined; id = ids.shift())
      await call([id, ...ids.splice(0, size - 1)])
  }
  // After a failure, no further call is made.
  await Promise.all(Array.from({ length: callsAtOnce }, work)).finally(() => ids.splice(0))
}

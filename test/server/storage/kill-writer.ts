/** A process that writes entries until it is killed, and sends each acknowledged index to its parent. */
import { batch, entry } from './log-store-contract.js'
import { openAt } from './data-directories.js'

const { logStore } = await openAt(process.argv[2] ?? '')
await logStore.write(batch({ term: 1 }))
for (let index = 1; ; index += 1) {
  await logStore.write(batch({ entries: [entry(index, 1)] }))
  process.send?.(index)
}

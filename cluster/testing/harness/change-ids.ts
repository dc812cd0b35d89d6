/** Ids for runs with so many changes that two random short ids could be equal, which the leader refuses. */
import { randomBytes, randomInt } from 'node:crypto'

const shortIds = 2 ** 32
/** An odd step visits every short id once. A large one scatters them over the store, as random ids are. */
const step = 0x9e3779b1
let last = randomInt(shortIds)

export function nextChangeId(): string {
  last = (last + step) % shortIds
  return last.toString(16).padStart(8, '0') + randomBytes(12).toString('hex')
}

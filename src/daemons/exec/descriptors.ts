/** Node closes the first descriptors that it has inherited when it starts a program, unless they are named. */
import { readdirSync, statSync } from 'node:fs'
import { maxOf, minOf } from '../../base/lists.js'
import { hasProc, isWriteOnly, targetOf } from './processes.js'

/** Tells them from Node's own, so call it before anything else is opened. */
export function findInheritedDescriptors(): readonly number[] {
  if (!hasProc()) return [3, 4, 5, 6, 7, 8, 9].filter(isFileOrSocket)
  const open = readdirSync('/proc/self/fd').map(Number)
  const ofLoops = open.filter((one) => /^anon_inode:\[(event|io_uring)/.test(targetOf(one)))
  // Node's event loops have taken the first free numbers. What it has inherited above them stays open by itself.
  const first = minOf(ofLoops)
  const last = maxOf(ofLoops)
  const early = open.filter((one) => one > 2 && one < last && targetOf(one) !== '')
  const isOwnPipe = (one: number): boolean =>
    one > first &&
    targetOf(one).startsWith('pipe:') &&
    early.some((end) => targetOf(end) === targetOf(one) && isWriteOnly(end) !== isWriteOnly(one))
  return early.filter((one) => !ofLoops.includes(one) && !isOwnPipe(one))
}

function isFileOrSocket(descriptor: number): boolean {
  try {
    const stats = statSync(`/dev/fd/${descriptor}`)
    return stats.isFile() || stats.isSocket()
  } catch {
    return false
  }
}

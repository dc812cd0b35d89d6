/** The busiest member limits a cluster whose members each have a machine of their own. */
import { cpuSeconds } from '../cost.js'

/** Returns the processor time per call, in all threads of the process that used most. `load` returns its number of calls. */
export async function busiestCpuMs(
  pids: readonly number[],
  load: () => Promise<number>,
  secondsOf: (pid: number) => number = cpuSeconds,
): Promise<number> {
  const before = pids.map((pid) => ({ pid, seconds: secondsOf(pid) }))
  const calls = await load()
  return (1000 * Math.max(...before.map(({ pid, seconds }) => secondsOf(pid) - seconds))) / calls
}

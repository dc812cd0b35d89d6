import t from 'tap'
import { busiestCpuMs } from './write-cost.js'

await t.test('the busiest process is the one that used most during the load', async (t) => {
  let seconds = [100, 1, 5]
  const load = (): Promise<number> => {
    seconds = [101, 7, 7]
    return Promise.resolve(2000)
  }
  t.equal(await busiestCpuMs([0, 1, 2], load, (pid) => seconds[pid] ?? Number.NaN), 3)
})

/** PAIR_ROUNDS=N plays each pair of causes on N fleets, and PAIR_SEED=N plays that one. */
import type { Test } from 'tap'
import { pairs, simulatePair, type Pair } from './simulate-pair.js'

const replay = process.env['PAIR_SEED']
const rounds = Number(process.env['PAIR_ROUNDS'] ?? 1)
const harmful: readonly string[] = ['a bad change', 'a slow leak']

/** Plays the pairs that begin with these causes. All together would take too long for one file. */
export async function testPairs(t: Test, firsts: readonly Pair['first'][]): Promise<void> {
  if (rounds > 1) t.setTimeout(rounds * 1_800_000)
  let followed = 0
  for (const [seed, pair] of Array.from({ length: rounds }, () => pairs)
    .flat()
    .entries()) {
    if (!firsts.includes(pair.first) || seed !== Number(replay ?? seed)) continue
    const name = `${pair.first}, and ${pair.second} ${pair.phase} (${seed})`
    const { broken, left } = await simulatePair(pair, seed, 'on')
    t.same(broken, [], name)
    // Each change is tested alone, which cannot show that two are harmful.
    if (![pair.first, pair.second].every((cause) => harmful.includes(cause)))
      t.equal(left, 0, `${name}: the nodes undo what is harmful`)
    // Only a harmful change gives `status` a reason to advise a rollback.
    if (![pair.first, pair.second].includes('a bad change')) continue
    const manual = await simulatePair(pair, seed, 'off')
    t.same(manual.broken, [], `${name}, without automatic rollbacks`)
    followed += manual.followed
  }
  if (replay === undefined) t.ok(followed > 0, `${followed} commands were followed`)
}

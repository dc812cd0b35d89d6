/** Runs in a sandbox. Plays the histories `FAMILY SEED ...`, and prints the first that breaks a property as JSON. */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { familyNamedIn } from '../../approval-model/families.js'

const [name = '', ...seeds] = process.argv.slice(2)
const family = familyNamedIn([`--${name}`])

for (const seed of seeds.map(Number)) {
  const { faultKinds } = await family.play(seed, featureLevelMax, family.entriesByDefault)
  // An exception may come from a badly written mutant, and says nothing about the model.
  const property = [...faultKinds].find((kind) => !kind.startsWith('exception'))
  if (property === undefined) continue
  console.log(JSON.stringify({ seed, property }))
  break
}

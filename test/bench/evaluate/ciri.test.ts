import t from 'tap'
import { evaluateCiri } from './ciri.js'

/** Two faults: one that is found along with a false alarm, and a broken relation that cannot be detected. */
const folder = t.testdir({
  shot_pool: {
    toy: {
      ValidConfig: { 1: 'mode=slow\nsize=5\n' },
      Misconfig: {
        '1_range': `port=99999
mode=steady

Question: Are there any mistakes?
{ "errParameter": [] }

Answer:
{ "errParameter": ["port"] }
`,
      },
    },
  },
  synthesize_config: {
    toy: {
      correct: { 1: 'port=80\nmode=slow\n', 2: 'mode=steady\n' },
      erroneous: { 1: 'port=99999\nsize=many\n', 2: 'ahead=5\nbehind=4\n' },
    },
  },
  ground_truth: {
    'toy.tsv': 'Range\tPort\tport\t99999\nDependency\tValue Relationship\tahead\t5\tbehind\t4\n',
  },
})

await t.test('found, missed and wrongly named are counted as the authors do', async (t) => {
  const { json } = await evaluateCiri(folder)
  t.match(json['systems'], {
    toy: {
      files: { found: 1, missed: 1, wrong: 0 },
      // The value that a shot names as wrong was not learned as a good one.
      parameters: { found: 1, missed: 2, wrong: 1 },
    },
  })
  t.match(json['mean'], { file: 2 / 3, parameter: 2 / 5 })
  t.match(json['recall'], { 'Range: Port': 1, 'Dependency: Value Relationship': 0 })
})

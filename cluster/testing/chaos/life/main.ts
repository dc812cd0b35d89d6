/**
 * `npm run chaos:life`: takes a cluster through its whole life, with one reader of every kind that is never restarted.
 *
 * Exit codes: 0 passed; 1 failed, and the logs are kept; 2 this machine cannot run it; 3 bad options.
 */
import { markdownOf } from '../../harness/markdown.js'
import { releasedBuild, programOf } from '../builds.js'
import { ChaosCluster } from '../chaos-cluster.js'
import { Journal } from '../journal.js'
import { NotExercised } from '../run.js'
import { Life } from './life.js'
import { checkReader } from './verdict.js'

/** The cluster is founded by this release. */
const released = '0.6.0'

async function found(): Promise<ChaosCluster> {
  const build = await releasedBuild(released)
  if (build === undefined) throw new NotExercised(`it needs a clone with the release ${released}`)
  return ChaosCluster.open({
    nodes: 3,
    basePort: undefined,
    journal: new Journal(console.log),
    keep: false,
    initProgram: programOf(build),
    prepare: (plan) => {
      plan.program = programOf(build)
      return Promise.resolve()
    },
  })
}

/** Prints the table, and returns the number of failures. */
async function live(life: Life): Promise<number> {
  const readers = life.readers.all
  const rows: (readonly string[])[] = []
  let failed = 0
  for await (const [phase, expected] of life.phases()) {
    const verdicts = await Promise.all(readers.map((reader) => checkReader(reader, expected)))
    const cells = verdicts.map(({ holds, text }) => (holds ? text : `**${text}**`))
    failed += verdicts.filter(({ holds }) => !holds).length
    rows.push([phase, ...cells])
    life.chaos.journal.note('phase', `${phase}: ${cells.join('; ')}`)
  }
  console.log('\nSeconds until a reader had the newest value, or had logged this code:\n')
  console.log(markdownOf(['after', ...readers.map(({ name }) => name)], rows))
  console.log(`\n${rows.length * readers.length - failed} passed, ${failed} failed`)
  return failed + life.chaos.unexpectedExits.length
}

if (process.argv.length > 2) {
  console.error('`npm run chaos:life` takes no options.')
  process.exit(3)
}
let life: Life | undefined
try {
  life = new Life(await found())
  process.exitCode = (await live(life)) === 0 ? 0 : 1
} catch (error) {
  console.error(error instanceof NotExercised ? `not exercised: ${error.message}` : error)
  process.exitCode = error instanceof NotExercised ? 2 : 1
}
if (life !== undefined) {
  life.chaos.keep = process.exitCode === 1
  await life.close()
}

/**
 * `npm run bench -- --growth`: times commands, RPCs and routes in a usual company and in one ten times as large, and
 * lists them by their growth, worst first.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { messageOf } from '../../../src/base/errors.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { markdownTable } from '../markdown-table.js'
import { companySizes, type CompanySize } from './company-size.js'
import { Company, type GrowthRow } from './company.js'
import { growthRows, notTimed } from './rows.js'

interface Sample {
  readonly wallMs: number
  /** The processor time of the command, if it is one, and of the three nodes. */
  readonly cpuMs: number
  readonly answerBytes: number
}

interface Growth {
  readonly name: string
  readonly usual: Sample
  readonly large: Sample
}

/** Resolves to the exit status: 1 if a row failed, 2 for a usage error, else 0. */
export async function runGrowth(flags: BenchFlags): Promise<number> {
  const words = (flags.only ?? '').split(',')
  const rows = growthRows.filter(({ name }) => words.some((word) => name.includes(word)))
  const rounds = Number(flags.rounds ?? 3)
  if (rows.length === 0 || !(rounds >= 1)) {
    console.error(
      'Usage: npm run bench -- --growth [--only WORD,...] [--rounds N] [--dir DIR] [--json]',
    )
    return 2
  }
  const temporary = await mkdtemp(path.join(tmpdir(), 'countersign-growth-'))
  const companies: Company[] = []
  const start = async (name: string, size: CompanySize): Promise<Company> => {
    const company = await Company.start(path.resolve(flags.dir ?? temporary, name), size)
    companies.push(company)
    return company
  }
  try {
    const usual = await start('usual', companySizes.usual)
    const large = await start('large', companySizes.large)
    const growths: Growth[] = []
    const failures: string[] = []
    for (const row of rows) {
      progress(row.name)
      await compare(row, { usual, large }, rounds).then(
        (growth) => growths.push(growth),
        (thrown: unknown) => failures.push(`Failed: ${row.name}: ${messageOf(thrown)}`),
      )
    }
    for (const company of companies) await company.withdrawAll()
    progress('')
    growths.sort((a, b) => ratioOf(b, 'wallMs') - ratioOf(a, 'wallMs'))
    const lines = [...reportOf(growths), ...failures]
    console.log(flags.json === true ? JSON.stringify({ growths, failures }) : lines.join('\n'))
    return failures.length > 0 ? 1 : 0
  } finally {
    for (const company of companies) await company.stop()
    await rm(temporary, { recursive: true, force: true })
  }
}

/** The companies take turns, so that other load on the machine slows both alike. */
async function compare(
  row: GrowthRow,
  companies: Readonly<Record<'usual' | 'large', Company>>,
  rounds: number,
): Promise<Growth> {
  const usual: Sample[] = []
  const large: Sample[] = []
  for (let round = 0; round < rounds; round += 1) {
    usual.push(await sample(row, companies.usual))
    large.push(await sample(row, companies.large))
  }
  return { name: row.name, usual: medianOf(usual), large: medianOf(large) }
}

async function sample(row: GrowthRow, company: Company): Promise<Sample> {
  await company.chooseOld()
  await row.before?.(company)
  const nodesBefore = await company.nodes.nodesCpuMsWhenQuiet()
  const beganMs = performance.now()
  const asked = row.ask(company)
  if (!(asked instanceof Promise)) {
    const { wallMs, ownCpuMs, nodesCpuMs, stdout } = await company.nodes.measure(asked)
    return { wallMs, cpuMs: ownCpuMs + nodesCpuMs, answerBytes: stdout.length }
  }
  const answer = await asked
  const wallMs = performance.now() - beganMs
  const cpuMs = (await company.nodes.nodesCpuMsWhenQuiet()) - nodesBefore
  return { wallMs, cpuMs, answerBytes: JSON.stringify(answer ?? null).length }
}

function medianOf(samples: readonly Sample[]): Sample {
  const of = (field: keyof Sample): number => median(samples.map((one) => one[field]))
  return { wallMs: of('wallMs'), cpuMs: of('cpuMs'), answerBytes: of('answerBytes') }
}

const ratioOf = ({ usual, large }: Growth, field: keyof Sample): number =>
  large[field] === usual[field] ? 1 : large[field] / usual[field]

function reportOf(growths: readonly Growth[]): readonly string[] {
  const head = ['', 'usual, ms', 'large, ms', 'growth', 'of processor time', 'of the answer']
  const body = growths.map((one) => [
    one.name,
    one.usual.wallMs.toFixed(0),
    one.large.wallMs.toFixed(0),
    ...(['wallMs', 'cpuMs', 'answerBytes'] as const).map((field) => ratioOf(one, field).toFixed(1)),
  ])
  return [
    `${cores} cores, Node ${process.version}; ${JSON.stringify(companySizes)}`,
    ...markdownTable(head, body),
    ...Object.entries(notTimed).map(([why, names]) => `Not timed. ${why}: ${names.join(', ')}.`),
  ]
}

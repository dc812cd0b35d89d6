/** The options of `npm run mutants`, which main.ts describes. */
import { parseArgs } from 'node:util'
import type { HuntOptions } from './hunt.js'
import type { Mutant } from './mutant.js'

export interface MutantsOptions extends HuntOptions {
  /** The mutants to test. Never empty. */
  readonly chosen: readonly Mutant[]
  readonly jobs: number
  readonly json: boolean
  /** The file to write the table of results to. */
  readonly report: string | undefined
}

/** Throws an error with a one-line message if the options are invalid. */
export function readOptions(args: readonly string[], known: readonly Mutant[]): MutantsOptions {
  const values = parsed(args)
  const chosen = known.filter(
    ({ name, ten }) => name.includes(values.only) && (!values.ten || ten === true),
  )
  if (chosen.length === 0) {
    const among = values.ten ? 'none of the ten' : 'no mutant'
    throw new Error(`--only: the name of ${among} contains "${values.only}"`)
  }
  return {
    chosen,
    seeds: count('seeds', values.seeds, 0),
    all: values.all,
    jobs: count('jobs', values.jobs, 1),
    json: values.json,
    report: values.report,
  }
}

function parsed(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        only: { type: 'string', default: '' },
        ten: { type: 'boolean', default: false },
        seeds: { type: 'string', default: '20' },
        all: { type: 'boolean', default: false },
        jobs: { type: 'string', default: '2' },
        json: { type: 'boolean', default: false },
        report: { type: 'string' },
      },
    }).values
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : String(thrown)
    throw new Error(message.split('\n', 1)[0], { cause: thrown })
  }
}

function count(name: string, text: string, least: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least) return Number(text)
  throw new Error(`--${name} takes a whole number from ${least} on, not "${text}"`)
}

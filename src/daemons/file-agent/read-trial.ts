/** Reads `trial` of a plan, with which the service tries proposed changes (docs/guides/trials.md). */
import path from 'node:path'
import { badInput } from '../../base/failures.js'
import { isObject } from '../../base/unknown-json.js'
import { DocumentFields } from '../../domain/formats/index.js'
import type { Json } from '../../core/signing/index.js'
import { parseHealthUrl, type HealthCheck } from '../health.js'
import type { TimedCommand } from '../run-command.js'
import { notAList, programIn, resolvePath, wordsOf } from './plan-fields.js'

type Words = Pick<TimedCommand, 'program' | 'parameters'>

export interface TrialPlan {
  /** Without it, only the plan's check runs. */
  readonly start: Words | undefined
  readonly requests: readonly HealthCheck[]
  readonly copies: readonly string[]
  readonly memoryBytes: number | undefined
  /** The folder that has all of the plan's files. The check and the start run there. */
  readonly folder: string
  readonly planFolder: string
}

interface Around {
  readonly planFolder: string
  readonly targets: readonly string[]
  readonly hasCheck: boolean
  readonly timeoutMs: number
}

const example = '[nginx, -c, /etc/nginx/nginx.conf]'

export function readTrial(given: Json | undefined, around: Around): TrialPlan | undefined {
  if (given === undefined || given === false) return undefined
  const { planFolder, targets, hasCheck, timeoutMs } = around
  if (given !== true && typeof given !== 'object')
    throw badInput(
      'trial must be a list, because it does not run in a shell.',
      `Write trial: ${example}.`,
    )
  const fields = new DocumentFields(
    given === true ? {} : isObject(given) ? given : { start: given },
    'trial',
  )
  const start = fields.has('start') ? commandOf(fields, 'start', planFolder, example) : undefined
  const requests = fields.list('requests').map((request): HealthCheck => {
    const url = typeof request === 'string' ? parseHealthUrl(request) : undefined
    const one = new DocumentFields({ requests: request }, 'trial')
    const both = '[http://127.0.0.1:8080/cart, [./smoke-test, --quick]]'
    return url ?? { ...commandOf(one, 'requests', planFolder, both), folder: planFolder, timeoutMs }
  })
  const copies = fields.texts('copy').map((each) => resolvePath(planFolder, 'trial.copy', each))
  const memoryBytes = parseMemory(fields.textOrNone('memory'))
  fields.end()
  if (start === undefined && (!hasCheck || requests.length > 0)) {
    throw badInput(
      `trial needs the command that starts the service${hasCheck ? ', to send requests' : ', or a check in the plan'}.`,
      `Write trial: {start: ${example}}.`,
    )
  }
  return {
    start,
    requests,
    copies,
    memoryBytes,
    planFolder,
    folder: targets.length === 0 ? planFolder : commonFolderOf(targets),
  }
}

function commandOf(fields: DocumentFields, name: string, folder: string, sample: string): Words {
  const [program = '', ...parameters] = wordsOf(fields, name)
  if (program === '') throw notAList(fields, name, sample)
  return { program: programIn(folder, program), parameters }
}

function parseMemory(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const [, count, unit] = /^([1-9]\d{0,5}) ?([MG])iB?$/.exec(text) ?? []
  if (count === undefined)
    throw badInput('trial.memory is not a size.', 'Write it like 512MiB or 4GiB.')
  return Number(count) * 2 ** (unit === 'G' ? 30 : 20)
}

function commonFolderOf([first = '/', ...others]: readonly string[]): string {
  let folder = path.dirname(first)
  const isOutside = (file: string): boolean =>
    path.relative(folder, file).startsWith(`..${path.sep}`)
  while (others.some(isOutside)) folder = path.dirname(folder)
  return folder
}

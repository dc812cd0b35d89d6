/** Derives the summary of an infrastructure plan from its file, with the program that wrote it. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { Option } from 'commander'
import { planActions } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { tryParseJson } from '../../base/parse-json.js'
import { deploymentLimits, type Deployment } from '../../domain/deployments/index.js'
import { readBytes, summarizePlan } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readArtifact, type Artifact } from './artifact.js'

export function planOption(): Option {
  const help = 'the file is a saved plan, which this program reads: tofu or terraform'
  return new Option('--plan <program>', help).conflicts('manifest')
}

/** Returns the artifact, and with `program` the summary of its plan. */
export async function readArtifactOrPlan(
  session: Session,
  text: string,
  program: string | undefined,
): Promise<Artifact & Pick<Deployment, 'plan'>> {
  if (program === undefined) return readArtifact(session, text)
  if (!existsSync(session.resolve(text))) {
    throw badInput(
      `There is no plan file ${text}.`,
      'Keep the file of `plan -out` between the jobs.',
    )
  }
  const artifact = await readArtifact(session, text)
  const shown = tryParseJson(await show(session, program, text))
  const plan = summarizePlan(
    shown,
    text,
    await readBytes(session.resolve(text), deploymentLimits.planJsonBytesMax),
  )
  if ((await readArtifact(session, text)).digest !== artifact.digest) {
    throw badInput(`${text} changed while it was read.`, 'Run this again when it is complete.')
  }
  const lines = planActions.flatMap((action) => plan[action] ?? [])
  const { planLinesMax } = deploymentLimits
  if (lines.length <= planLinesMax) return { ...artifact, plan }
  throw badInput(
    `${text} has ${lines.length} changes, and the limit is ${planLinesMax}.`,
    'Plan a part of it with -target, or split the configuration.',
  )
}

function show({ resolve, environment }: Session, program: string, text: string): Promise<string> {
  const { planJsonBytesMax: maxBuffer, planReadMsMax: timeout } = deploymentLimits
  const options = { cwd: resolve('.'), env: { ...environment.variables }, maxBuffer, timeout }
  const args = ['show', '-json', '-no-color', resolve(text)]
  return new Promise((settle, reject) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) settle(stdout)
      else reject(failureOf(error, { program, text, stderr }))
    }).stdin?.end()
  })
}

function failureOf(
  { code, killed }: { readonly code?: unknown; readonly killed?: boolean | undefined },
  { program, text, stderr }: Readonly<Record<'program' | 'text' | 'stderr', string>>,
): Error {
  if (code === 'ENOENT' || code === 'EACCES') {
    return badInput(
      `Cannot run ${program}.`,
      'Give --plan tofu or --plan terraform, or a full path.',
    )
  }
  if (killed === true || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') {
    return badInput(
      `${text} is too large to read, or took too long.`,
      'See docs/reference/limits.md.',
    )
  }
  const said = /Error: .*/.exec(stderr)?.[0] ?? `exit code ${String(code)}`
  return badInput(
    `${program} cannot read ${text}: ${escapeLine(said)}`,
    `Name the file of \`${program} plan -out FILE\`, and run this in its folder after \`${program} init\`.`,
  )
}

/** What the operator of a pipeline, an AI agent or a service does once it has joined. */
import path from 'node:path'
import type { Program } from '../../client/invitations/index.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'

interface Joined {
  readonly id: string
  readonly program: Program
  readonly folder: string
  /** The option with which commands find the folder, or nothing. */
  readonly where: string
  readonly keyFile: string
}

/** The names are those of the snippets in cluster/pipelines/. */
const [secretName, usualFolder] = ['PIPELINE_KEY', 'deploy/countersign']

export function programSteps(
  { environment, isFolderNamed }: Session,
  { id, program, folder, where, keyFile }: Joined,
): string[] {
  const word = (file: string): string => shellWord(shortPath(environment, file))
  const isInFolder = keyFile === path.join(folder, 'people', `${id}.key.pem`)
  const withKey = isInFolder ? '' : ` --key ${shellWord(keyFile)}`
  const here = `To act as ${id} on this machine, add to a command: --as ${id}${where}${withKey}`
  if (program.kind === 'service' || !path.isAbsolute(keyFile)) return [escapeLine(here)]
  const committed = isFolderNamed ? word(folder) : usualFolder
  const files = ['cluster.json', 'genesis.json', 'ca.pem']
  const copy = `mkdir -p ${usualFolder} && cp ${files.map((name) => word(path.join(folder, name))).join(' ')} ${usualFolder}/`
  return [
    here,
    `For an AI agent, its MCP client runs: countersign mcp --as ${id}${where}${withKey} --model NAME`,
    'For a pipeline:',
    `  1. Store the whole text of ${word(keyFile)} as the CI secret ${secretName} (in GitLab a protected variable of type File). Then delete that file: anybody who has it can propose as ${id}.`,
    ...(isFolderNamed
      ? [`  2. Commit ${files.join(', ')} in ${committed}. They are public.`]
      : ['  2. Put the public files into the repository, and commit them:', `     ${copy}`]),
    '  3. In the job, with the secret in the file $KEY:',
    `     countersign gate --dir ${committed} --as ${id} --key "$KEY" --for TARGET -- "$IMAGE"`,
    'Whole jobs for GitHub, GitLab and Jenkins: docs/deployments.md#set-it-up',
  ].map(escapeLine)
}

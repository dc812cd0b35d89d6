/** The options that every command accepts, before or after its name. */
import { Option, type Command } from 'commander'
import type { Label, Reader, Stage } from '../core/approval/index.js'
import { splitList, normalizeSigns } from '../base/typed-text.js'
import { usage } from '../base/failures.js'
import { parseDurationText } from '../base/time-text.js'
import { RenamedOption } from './renamed-option.js'

export interface SharedOptions {
  readonly dir?: string
  readonly cluster?: string
  readonly as?: string
  readonly key?: string
  readonly json?: true
  readonly verbose?: true
  readonly address?: readonly string[]
  readonly via?: string
  readonly timeout?: string
  readonly audience?: string
  readonly yes?: true
  /** Only the commands that propose take it. */
  readonly dryRun?: true
  readonly passphraseFile?: string
}

export function addSharedOptions(program: Command): void {
  program
    .option(
      '--dir <dir>',
      'cluster folder (default: $COUNTERSIGN_DIR, or the nearest .countersign)',
    )
    .addOption(
      new Option(
        '--cluster <cluster>',
        'name or id of a cluster that you have joined or created (default: $COUNTERSIGN_CLUSTER, or your only one)',
      ).conflicts('dir'),
    )
    .option('--as <person>', 'who signs (default: $COUNTERSIGN_AS, or the owner of the only key)')
    .option(
      '--key <file>',
      'key file, or ssh:NAME for a key in the ssh-agent (default: <dir>/people/<person>.key.pem, else your key in the ssh-agent)',
    )
    .option(
      '--passphrase-file <file>',
      'read the passphrase of the key from the first line of this file',
    )
    .option(
      '--address <host:port>',
      'use this node instead of those in cluster.json; repeatable',
      gather,
    )
    .option(
      '--via <host:port>',
      'reach all nodes through this load balancer or forwarded port, from now on; "none" ends that',
    )
    .option('--timeout <time>', 'time limit for one call, with its retries', '10s')
    .option('--audience <name>', 'audience of your read token, if the servers have their own')
    .option('-y, --yes', 'sign without asking')
    .option('--verbose', 'also print defaults, rules and what the risk is based on')
    .option('--json', 'print one line of JSON instead of text')
}

export function gather(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value]
}

export interface TextOptions {
  readonly title?: string
  readonly reason?: string
  readonly ticket?: string
  readonly notSecret?: readonly string[]
}

export const ticketOption = [
  '--ticket <url>',
  'the https link of its ticket or pull request; a rule can require one',
] as const

export function addTextOptions(
  command: Command,
  notSecret: readonly [string, string, typeof gather] = notSecretTextOption,
): Command {
  return command
    .option('--title <text>', 'title of the change')
    .option('--reason <text>', 'why the change is needed; stored with it')
    .option(...ticketOption)
    .option(...notSecret)
}

/** `--replica` and `--label`: read the configuration that this replica gets during a staged rollout. */
export interface ReaderOptions {
  readonly unit?: string
  readonly label?: readonly string[]
}

export function addReaderOptions(command: Command): Command {
  return command
    .addOption(
      new RenamedOption(
        '--replica <name>',
        'unit',
        'read what this process or host gets during a staged rollout',
      ),
    )
    .option('--label <name=value>', 'a label of the replica; repeatable', gather)
}

/** For the commands that report as a replica. */
export const artifactOption = [
  '--artifact <image>',
  'report that the service runs this image or version (default: $COUNTERSIGN_ARTIFACT)',
] as const

export function reportedArtifact(
  { artifact }: { readonly artifact?: string },
  variables: Readonly<NodeJS.ProcessEnv>,
): string | undefined {
  return artifact ?? variables['COUNTERSIGN_ARTIFACT']
}

export function readerOf({ unit, label = [] }: ReaderOptions): { readonly reader?: Reader } {
  if (unit === undefined) {
    if (label.length === 0) return {}
    throw usage('--label needs --replica.', 'Add --replica <name>, e.g. --replica payments-7.')
  }
  const labels = label.flatMap(labelsIn)
  return { reader: { unit, ...(labels.length > 0 && { labels }) } }
}

/** `a=1,b=2` is two labels, as in a stage. In `a=1,2` the comma is part of the value. */
function labelsIn(text: string): readonly Label[] {
  const parts = splitList(text)
  return (parts.length > 0 && parts.every((part) => part.includes('=')) ? parts : [text]).map(
    parseLabel,
  )
}

const shareForm = /^(\d{1,3}) ?%$/

/** Parses a stage such as `10%:5m` or `region=eu,tier=web:10m`. The nodes validate the numbers. */
export function parseStage(given: string): Stage {
  const text = normalizeSigns(given)
  const colon = text.lastIndexOf(':')
  const readers = text.slice(0, colon).trim()
  const length = text.slice(colon + 1).trim()
  if (colon < 1 || length === '') throw malformed(text)
  const bake = parseDurationText(length)
  const share = shareForm.exec(readers)?.[1]
  if (share !== undefined) return { share: Number(share), bake }
  if (!readers.includes('=')) throw malformed(text)
  return { labels: splitList(readers).map(parseLabel), bake }
}

/** Parses `name=value`. Both parts are trimmed, because no replica has a label with surrounding spaces. */
function parseLabel(text: string): Label {
  const [name = '', ...value] = normalizeSigns(text).split('=')
  if (name.trim() !== '' && value.length > 0) {
    return { name: name.trim(), value: value.join('=').trim() }
  }
  throw usage(`"${text}" is not a label.`, 'Write it as name=value, e.g. region=eu.')
}

function malformed(text: string): ReturnType<typeof usage> {
  return usage(
    `"${text}" is not a stage.`,
    'Write READERS:TIME, e.g. 10%:5m or region=eu:10m. The last stage is 100%, e.g. 100%:15m.',
  )
}

export function countOption(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw usage(`"${text}" is not a whole number of at least 1.`)
  return Number(text)
}

export const restoreOption = [
  '--restore <name>',
  "believe this restore of the cluster; get its name from the cluster's operators (repeatable)",
  gather,
] as const

export function levelOption(): Option {
  const what = 'signed by one node, by a majority of the nodes, or also by external witnesses'
  return new Option('--level <level>', what).choices(['promised', 'certified', 'witnessed'])
}

export function fingerprintOption(description: string): Option {
  return new RenamedOption('--fingerprint <fingerprint>', 'code', description)
}

export function provenOption(): Option {
  return new RenamedOption(
    '--verified',
    'proven',
    'accept only values whose receipt is valid for genesis.json',
  )
}

export const alsoNameOption = [
  '--also-name <name>',
  'another name or address that clients connect to; repeatable',
  gather,
] as const

export const listenOption = [
  '--listen <address>',
  'listen on this address instead of the host, e.g. 0.0.0.0 in containers',
] as const

export const notSecretOption = [
  '--not-secret <path>',
  'this value only looks like a secret; approvers see that you say so; also takes the words title and reason; repeatable',
  gather,
] as const

export const notSecretTextOption = [
  '--not-secret <name>',
  'title, reason or comment: that text only looks like a secret; repeatable',
  gather,
] as const

/** The options whose texts are stored. `--not-secret` takes their names. */
export const textNames: readonly string[] = ['title', 'reason', 'comment']

/** A misspelt path would only bring the same refusal again. */
export function checkNotSecret(
  given: readonly string[],
  values: readonly { readonly path: string }[],
): void {
  const paths = new Set(values.map(({ path }) => path))
  const unknown = given.find((path) => !paths.has(path) && !textNames.includes(path))
  if (unknown === undefined) return
  throw usage(
    `--not-secret ${unknown} names none of the values.`,
    'Give the whole path of one value, as the refusal shows it.',
  )
}

import { readdir } from 'node:fs/promises'
import path from 'node:path'
import type { Argument, Command, Option } from 'commander'
import type { ChangeState } from '../../core/approval/index.js'
import { defineCommand } from '../command-module.js'
import { topicSummaries } from '../help-topics.js'
import { knownClusters } from '../known-clusters.js'
import type { Session } from '../session.js'

/** A copy of the list in src/core/approval, because importing that folder would slow down every completion. */
const openStates: readonly ChangeState[] = ['OPEN', 'APPROVED']

/** What the last word can be: one of a fixed list, or the value of an argument or option. */
type Expected =
  | { readonly kind: 'words'; readonly candidates: readonly Candidate[] }
  | { readonly kind: 'value'; readonly of: string }

interface TypedLine {
  /** Name of the innermost command. */
  readonly command: string
  /** The incomplete word under the cursor. */
  readonly last: string
  readonly expected: Expected
  /** The global options on the line, with their values. */
  readonly shared: readonly string[]
}

/** `words` follow the program name; the last is incomplete or empty. Bash passes `--as=alice` as three words. */
export async function readTypedLine(
  program: Command,
  words: readonly string[],
): Promise<TypedLine> {
  const typed = words.flatMap(splitOption).filter((word) => word !== '=')
  const last = typed.pop() ?? ''
  // After `help` come the same words as without it, and the topics.
  const isHelp = typed[0] === 'help'
  if (isHelp) typed.shift()
  let command = program
  const shared: string[] = []
  let valueOf: Option | undefined
  let values = 0
  for (const word of typed) {
    if (valueOf !== undefined) {
      if (program.options.includes(valueOf)) shared.push(valueOf.long ?? valueOf.flags, word)
      valueOf = undefined
      continue
    }
    if (word.startsWith('-')) {
      const option = optionsOf(command).find(({ short, long }) => word === short || word === long)
      if (option !== undefined && !option.isBoolean()) valueOf = option
      continue
    }
    const called = command.commands.find((each) => each.name() === word)
    if (called === undefined) {
      values += 1
      continue
    }
    command = called
    await defineCommand(command)
  }
  const expected = expectedAt(command, last, valueOf, values)
  const line = { command: command.name(), last, expected, shared }
  if (!isHelp || typed.length > 0 || expected.kind !== 'words') return line
  const topics = Object.entries(topicSummaries).map(([word, about]) => ({ word, about }))
  return { ...line, expected: { kind: 'words', candidates: [...expected.candidates, ...topics] } }
}

function expectedAt(
  command: Command,
  last: string,
  valueOf: Option | undefined,
  values: number,
): Expected {
  if (valueOf !== undefined) return valueExpected(valueOf, placeholderOf(valueOf))
  if (last.startsWith('-')) return { kind: 'words', candidates: optionWords(command) }
  const commands = command.createHelp().visibleCommands(command)
  if (commands.length > 0 && values === 0) {
    const candidates = commands.map((each) => ({ word: each.name(), about: each.summary() }))
    return { kind: 'words', candidates }
  }
  const { registeredArguments } = command
  const repeated =
    registeredArguments.at(-1)?.variadic === true ? registeredArguments.at(-1) : undefined
  const argument = registeredArguments[values] ?? repeated
  if (argument === undefined) return { kind: 'words', candidates: optionWords(command) }
  return valueExpected(argument, argument.name())
}

function valueExpected({ argChoices, description }: Option | Argument, of: string): Expected {
  if (argChoices === undefined) return { kind: 'value', of }
  const candidates = argChoices.map((word) => ({ word, about: description }))
  return { kind: 'words', candidates }
}

/** Returns `person` for `--as <person>`. */
function placeholderOf({ flags }: Option): string {
  return /[<[](.+?)(?:\.\.\.)?[>\]]/.exec(flags)?.[1] ?? ''
}

function splitOption(word: string): string[] {
  const [, name, value] = /^(--[a-z-]+)=(.*)$/s.exec(word) ?? []
  return name === undefined || value === undefined ? [word] : [name, value]
}

function optionsOf(command: Command): readonly Option[] {
  return [...command.options, ...(command.parent === null ? [] : optionsOf(command.parent))]
}

function optionWords(command: Command): readonly Candidate[] {
  return optionsOf(command)
    .filter((option) => !option.hidden)
    .map((option) => ({ word: option.long ?? option.flags, about: option.description }))
}

interface Candidate {
  /** A word that ends in "/" or "=" is only a prefix. */
  readonly word: string
  readonly about: string
}

interface CompletionRequest {
  /** The value's name in the help, such as `person`. */
  readonly placeholder: string
  readonly beginning: string
  readonly command: string
}

type ValueReader = (session: Session, request: CompletionRequest) => Promise<readonly Candidate[]>

const keyFile = '.key.pem'
const shownIdLength = 12
const changesMax = 50

const readers: Readonly<Record<string, ValueReader>> = {
  change: changes,
  path: paths,
  prefix: paths,
  'path=value': settings,
  'path=text': settings,
  'path=file': settings,
  person: signers,
  cluster: ({ environment }) =>
    Promise.resolve(
      knownClusters(environment).map(({ name, folder }) => ({ word: name, about: folder })),
    ),
  node: nodes,
  nodes,
}

/** Looks up the known values for a placeholder. Returns none for free-form values, so the shell offers files. */
export async function knownValues(
  session: Session,
  request: CompletionRequest,
): Promise<readonly Candidate[]> {
  const { placeholder } = request
  const read = Object.hasOwn(readers, placeholder) ? readers[placeholder] : undefined
  return read === undefined ? [] : read(session, request)
}

/** The states of a change in which each command is accepted. */
const states: Readonly<Record<string, readonly ChangeState[]>> = {
  approve: ['OPEN'],
  reject: openStates,
  revoke: openStates,
  withdraw: openStates,
  activate: ['APPROVED'],
  rollback: ['ACTIVE'],
  ratify: ['ACTIVE'],
  pause: ['ACTIVE'],
  resume: ['ACTIVE'],
}

async function changes(
  session: Session,
  { command }: CompletionRequest,
): Promise<readonly Candidate[]> {
  const client = await session.client()
  const wanted = states[command]
  const { value } = await client.listChanges({
    limit: changesMax,
    ...(wanted !== undefined && { states: wanted }),
  })
  return value.map(({ changeId, title, state }) => ({
    word: changeId.slice(0, shownIdLength),
    about: `${state}: ${title}`,
  }))
}

/** Completes one path segment at a time, as shells do with folders. */
async function paths(
  session: Session,
  { beginning }: CompletionRequest,
): Promise<readonly Candidate[]> {
  const above = beginning.slice(0, beginning.lastIndexOf('/') + 1) || '/'
  const client = await session.client()
  const { value } = await client.list(above)
  const words = value.map((entry) => {
    const end = entry.path.indexOf('/', above.length)
    return end === -1 ? entry.path : entry.path.slice(0, end + 1)
  })
  return [...new Set(words)].map((word) => ({ word, about: '' }))
}

async function settings(
  session: Session,
  request: CompletionRequest,
): Promise<readonly Candidate[]> {
  const found = await paths(session, request)
  return found.map(({ word, about }) => ({ word: word.endsWith('/') ? word : `${word}=`, about }))
}

/** Lists the people whose keys are in the cluster folder, since only they can sign here. */
async function signers({ directory }: Session): Promise<readonly Candidate[]> {
  const files = await readdir(path.join(directory, 'people'))
  return files
    .filter((name) => name.endsWith(keyFile))
    .map((name) => ({ word: name.slice(0, -keyFile.length), about: '' }))
}

async function nodes(session: Session): Promise<readonly Candidate[]> {
  const cluster = await session.cluster()
  return cluster.nodes.map(({ id, client }) => ({ word: id, about: client }))
}

/**
 * The completion script for each shell. It calls `countersign complete` with the words typed so far, and reads one line
 * per candidate: the word, a tab and a description. Without candidates it offers files.
 */
export const shells = {
  bash: `# countersign: completion for bash
_countersign() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    COMPREPLY+=("\${line%%$'\\t'*}")
  done < <(countersign complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  case "\${COMPREPLY[0]}" in */ | *=) compopt -o nospace ;; esac
}
complete -o default -F _countersign countersign
`,
  zsh: `#compdef countersign
# countersign: completion for zsh
_countersign() {
  local line word
  local -a whole begun
  while IFS= read -r line; do
    word=\${line%%$'\\t'*}
    case $word in
      */ | *=) begun+=("$word") ;;
      *) whole+=("\${word//:/\\\\:}:\${line#*$'\\t'}") ;;
    esac
  done < <(countersign complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)
  (( $#begun )) && compadd -S '' -a begun
  (( $#whole )) && _describe countersign whole
  (( $#begun + $#whole )) || _files
}
if [[ $funcstack[1] == _countersign ]]; then _countersign "$@"; else compdef _countersign countersign; fi
`,
  fish: `# countersign: completion for fish
function __countersign_complete
  set -l typed (commandline -opc) (commandline -ct)
  set -l found (countersign complete -- $typed[2..-1] 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path (commandline -ct)
  end
end
complete -c countersign -f -a '(__countersign_complete)'
`,
} as const

export type Shell = keyof typeof shells

import { errorTable } from '../base/error-table.js'
import type { CountersignError } from '../base/errors.js'
import { machineText } from '../base/refusals/machine-texts.js'
import { isText } from '../base/refusals/read-texts.js'
import { plainWords } from '../domain/wording/index.js'
import { escapeLine, escapeSentence, type Style } from './terminal-text.js'
import { shortId } from '../base/short-id.js'
import { timeText } from '../base/time-text.js'
import { adviceOnGroup } from './people/group-refusal.js'

export interface FailureContext {
  /** The command has `--local`, so it can answer without a leader. */
  readonly canReadLocally?: boolean
}

/** At a terminal the message comes first. Elsewhere the first line is `error CODE: message`, which scripts parse. */
export function failureLines(
  error: CountersignError,
  options: FailureContext & { readonly isTerminal: boolean; readonly style: Style },
): string[] {
  const { style, isTerminal } = options
  const { code, details } = error
  const { message, next, showsDetails } = explain(error, options)
  const text = message.split('\n').map(escapeSentence).join('\n')
  // A cancellation is not shown as an error.
  if (code === 'CANCELLED') return [text]
  const { requestId } = details
  const facts = showsDetails ? detailLines(error) : []
  const request = typeof requestId === 'string' ? [`  request: ${escapeLine(requestId)}`] : []
  const nextLine = `  ${style.cyan('next')}: ${escapeSentence(next)}`
  if (!isTerminal) return [`error ${code}: ${text}`, ...facts, ...request, nextLine]
  return [
    `${style.red('error')}: ${text}`,
    ...facts,
    nextLine,
    ...[...request, `  code: ${code}`].map(style.dim),
  ]
}

interface Explanation {
  readonly message: string
  readonly next: string
  readonly showsDetails: boolean
}

/** Returns the message and the next step. The caller must escape them. */
export function explain(error: CountersignError, context: FailureContext = {}): Explanation {
  const own = noAnswerText(error, context) ?? refusalText(error)
  const given = error.details['next']
  const message = own?.message ?? plainWords(error.message).trim()
  return {
    message: message === '' ? firstSentence(errorTable[error.code].sentence) : message,
    next: typeof given === 'string' ? given : (own?.next ?? nextStepInTable(error)),
    showsDetails: own === undefined,
  }
}

function nextStepInTable(error: CountersignError): string {
  const { sentence } = errorTable[error.code]
  const rest = sentence.slice(firstSentence(sentence).length).trim()
  return rest === '' ? sentence : rest
}

function firstSentence(sentence: string): string {
  const end = sentence.search(/\. |: [a-z]/)
  return end < 0 ? sentence : sentence.slice(0, end + 1)
}

/** Details that are shown elsewhere or do not help a person. `--json` includes them all. */
const hiddenDetails: ReadonlySet<string> = new Set([
  'next',
  'requestId',
  'logIndex',
  'repeated',
  'revision',
  'verdict',
  'findings',
  'cosignatures',
  'level',
  'change',
  'promised',
  // The message says who can approve, and when the others can.
  'floor',
  'canApprove',
  'keysCountFrom',
  // The message names the addresses.
  'tried',
  'deadlineMs',
  // The message says how far the two clocks are apart.
  'serverTimeMs',
  // Details of `check`, `drift` and `pull`, which print their own report.
  'settings',
  'knownGood',
  'compared',
  'same',
  'differences',
  'sealed',
  'notCompared',
  'pulled',
  'edited',
  'unplaced',
  // For several decisions, the message names those that failed.
  'changes',
  // Each cluster has printed its own outcome.
  'clusters',
  // The message of `--wait` names the replicas.
  'adoption',
  // These let a program tell apart failures with one code. The message and its advice say the same.
  'missingOption',
  'texts',
  'isPrivate',
  'isRedacted',
  'dryRun',
])

/** Lists up to eight short details that the message does not already contain. */
function detailLines({ details, message }: CountersignError): string[] {
  const lines: string[] = []
  for (const [name, value] of Object.entries(details)) {
    if (value === null || hiddenDetails.has(name)) continue
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    if (typeof text !== 'string' || text.length > 500) continue
    if (!message.includes(Array.isArray(value) ? value.join(',') : text)) {
      lines.push(`  ${escapeLine(name)}: ${escapeSentence(text)}`)
    }
  }
  return lines.slice(0, 8)
}

/** The command line's replacement for an error's text. If there is one, the details are not listed. */
interface OwnText {
  readonly message?: string
  readonly next?: string
}

/**
 * Rewords the error of a client that has tried every node. The client's advice is for programs, which can resend the
 * same signed bytes. A user cannot: running the command again signs a new message.
 */
function noAnswerText(
  { code, details }: CountersignError,
  { canReadLocally = false }: FailureContext,
): OwnText | undefined {
  const { tried, next } = details
  if (typeof tried !== 'object' || tried === null || next !== undefined) return undefined
  const where = `(tried ${Object.keys(tried).join(', ')})`
  switch (code) {
    // A write that may have reached a leader ends as UNKNOWN_OUTCOME instead.
    case 'NO_QUORUM':
    case 'NOT_LEADER':
      return {
        message: `No leader answers ${where}.`,
        next: canReadLocally
          ? 'Start the missing nodes, or add --local for the last known state. `countersign status` shows which nodes are down.'
          : 'Start the missing nodes, then try again. `countersign status` shows which nodes are down.',
      }
    case 'UNKNOWN_OUTCOME':
      return {
        message: `No answer came in time ${where}. The command may or may not be committed.`,
        next: 'Check with `countersign changes` or `countersign show CHANGE` before you run it again.',
      }
    default:
      return undefined
  }
}

/** Handles refusals whose message needs no details. Some get a better next step than the error table has. */
function refusalText({ code, message, details }: CountersignError): OwnText | undefined {
  switch (code) {
    case 'AUTHOR_NOT_ALLOWED':
      if (details['path'] === undefined || details['rule'] !== undefined) return undefined
      return {
        next: 'Check the path for a typo: `countersign policy show` lists the paths that have a policy. For a new path, add a rule to one first: see docs/guides/policies.md.',
      }
    case 'WOULD_STRAND_QUORUM':
    case 'POLICY_UNSATISFIABLE': {
      const next = adviceOnGroup({ code, message })
      return next === undefined ? undefined : { next }
    }
    case 'UNKNOWN_KEY':
      if (!isText(machineText.templates.unknownKey, message)) return undefined
      return {
        next: 'Run `countersign key request`: it says what a colleague has to do with your key. If that is done, its change still waits for approval.',
      }
    case 'KEY_NOT_DEVICE_BOUND':
      return {
        next: 'Approve with your security key (add --key ssh:), or with a device-bound passkey on the web page. To register one, see docs/guides/people.md#use-a-passkey-or-a-security-key.',
      }
    case 'KEY_TOO_NEW': {
      const { countsFrom } = details
      const after = typeof countsFrom === 'number' ? timeText(countsFrom) : 'its cool-off'
      return {
        next: `Your key can approve changes proposed after ${after}. Ask somebody else to approve this one, or have it proposed again after that.`,
      }
    }
    case 'NOT_PROMOTED': {
      const { follows } = details
      if (typeof follows !== 'string') return {}
      return {
        next: `See why: countersign show ${shortId(follows)}. Then propose a fix there, and promote that.`,
      }
    }
    case 'NOT_OPEN':
    case 'SELF_APPROVAL':
    case 'NOT_APPROVED':
    case 'STAGES_REQUIRED':
      return {}
    default:
      return undefined
  }
}

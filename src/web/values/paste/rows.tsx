/** The differences of a pasted file, each with what is to be done about it. */
import { useState } from 'preact/hooks'
import { contentLine } from '../../../domain/differences/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { PasteChoice, PasteDoubt, PasteRow } from '../../../tasks/file-sync/index.js'
import { Table, type Column } from '../../parts/table.js'
import { UserText } from '../../parts/user-text.js'
import { taskLink } from '../../people/links.js'

const rowsAtOnce = 100
const valueLengthMax = 60

const doubtTexts: Readonly<Record<PasteDoubt, string>> = {
  uncompared: 'This page cannot open the sealed secret. Does the file have a new one?',
  'other secret': 'The file has another secret than the sealed one. Is it newer?',
  placeholder: 'The file has only a placeholder or a reference for the sealed secret.',
  earlier: 'The cluster had this value before. Your file may be outdated.',
  reshaped:
    'The file turns a value into a folder here, or the reverse. To keep this, those settings are left out.',
  'drops secret': 'This would delete a sealed secret of the list.',
  renamed: 'This is as long as a sealed secret that the file lacks. Is it that secret, renamed?',
  'no reader': 'This looks like a secret, and no service could open it here.',
}

function labelOf(choice: PasteChoice, { edit, shown, doubt }: PasteRow): string {
  if (choice === 'delete') return 'Delete it'
  if (choice === 'seal') return edit === 'sealed' ? 'Replace the secret' : 'Seal as a secret'
  if (choice === 'plain')
    return shown === undefined && doubt === 'no reader' ? 'Not a secret' : 'Plain text'
  return edit === 'new' ? 'Leave it out' : 'Keep as it is'
}

interface Props {
  readonly rows: readonly PasteRow[]
  readonly below: string
  /** They are newer than `rows` while the file is compared again. */
  readonly answers: ReadonlyMap<string, PasteChoice>
  readonly choose: (paths: readonly string[], choice: PasteChoice) => void
}

export function Rows({ rows, below, answers, choose }: Props) {
  const [count, setCount] = useState(rowsAtOnce)
  if (rows.length === 0) return null
  const nameOf = ({ path }: PasteRow): string => escapeLine(path.slice(below.length) || path)
  const open = rows.flatMap(({ path, chosen }) => (chosen === undefined ? path : []))
  const rank = ({ doubt }: PasteRow): number => (doubt === undefined ? 1 : 0)
  const columns: readonly Column<PasteRow>[] = [
    {
      title: 'Name',
      of: (row) => (
        <>
          <code>{nameOf(row)}</code>{' '}
          <span class="tag">{row.edit === 'missing' ? 'not in the file' : row.edit}</span>
        </>
      ),
    },
    { title: 'Value', of: (row) => <Finding row={row} /> },
    {
      title: 'What to do',
      of: (row) => (
        <select
          aria-label={`What to do with ${nameOf(row)}`}
          class={row.chosen === undefined ? 'paste-open' : undefined}
          value={row.choices.find((one) => one === answers.get(row.path)) ?? row.chosen ?? ''}
          onChange={({ currentTarget }) => choose([row.path], currentTarget.value as PasteChoice)}
        >
          {row.doubt !== undefined && (
            <option value="" disabled>
              Choose …
            </option>
          )}
          {row.choices.map((choice) => (
            <option key={choice} value={choice}>
              {labelOf(choice, row)}
            </option>
          ))}
        </select>
      ),
    },
  ]
  const shown = rows.toSorted((a, b) => rank(a) - rank(b)).slice(0, count)
  return (
    <div>
      <Table label="Settings" columns={columns} rows={shown} keyOf={({ path }) => path} />
      {(open.length > 1 || rows.length > count) && (
        <p class="buttons">
          {open.length > 1 && (
            <button type="button" onClick={() => choose(open, 'keep')}>
              Leave the {open.length} open ones as they are
            </button>
          )}
          {rows.length > count && (
            <button type="button" onClick={() => setCount(Infinity)}>
              Show all {rows.length}
            </button>
          )}
        </p>
      )}
    </div>
  )
}

function excerptOf(content: Parameters<typeof contentLine>[0]): string {
  const line = contentLine(content)
  return line.length > valueLengthMax ? `${line.slice(0, valueLengthMax)}…` : line
}

function Finding({ row: { edit, shown, doubt, lastWrite, chosen } }: { readonly row: PasteRow }) {
  return (
    <div class="paste-finding">
      {shown !== undefined && (
        <code>
          {shown.before && <span class="quiet">{excerptOf(shown.before)} → </span>}
          {shown.after && excerptOf(shown.after)}
        </code>
      )}
      {shown === undefined && doubt === undefined && edit !== 'missing' && (
        <span class="quiet">
          {chosen === 'plain'
            ? 'It looks like a secret, and would stay readable for ever.'
            : 'A secret, not shown'}
        </span>
      )}
      {doubt !== undefined && <span>{doubtTexts[doubt]}</span>}
      {doubt === 'no reader' && <a href={taskLink('invite')}>Invite the service first</a>}
      {doubt !== undefined && lastWrite !== undefined && lastWrite.changeId !== '' && (
        <span class="quiet">
          {lastWrite.author === ''
            ? 'Undone or ended: '
            : `Last changed by ${escapeLine(lastWrite.author)}: `}
          <UserText of={lastWrite.title} />
        </span>
      )}
    </div>
  )
}

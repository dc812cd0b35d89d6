/** The view that turns a pasted or chosen file into a change. The text is never sent or stored, since it may have secrets. */
import { useState } from 'preact/hooks'
import { isPath } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import {
  documentBytesMax,
  formatOf,
  decodeFile,
  type SettingsFormat,
} from '../../../domain/formats/index.js'
import { escapeLine } from '../../../domain/wording/index.js'
import { readPasted, type Pasted } from '../../../tasks/file-sync/index.js'
import { CannotSign, useObstacles } from '../../keys/can-sign.js'
import { Field, PageHeader, submitTo } from '../../parts/layout.js'
import type { Query } from '../../routes.js'
import { useAttempt } from '../../settled.js'
import { useLive } from '../../store.js'
import { PathTrail } from '../path-trail.js'
import { Compared } from './compared.js'
import { takesFiles } from './paste-link.js'

const formats: readonly (readonly [format: SettingsFormat, name: string])[] = [
  ['env', '.env'],
  ['yaml', 'YAML'],
  ['json', 'JSON'],
  ['toml', 'TOML'],
  ['ini', 'INI'],
  ['properties', 'Java properties'],
]

interface Source {
  readonly folder: string
  readonly text: string
  readonly format: SettingsFormat | undefined
}

export function Paste({ query: { prefix = '' } }: { readonly query: Query }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const obstacle = useObstacles()('propose')
  const [source, setSource] = useState<Source>({
    folder: prefix === '/' ? '' : prefix,
    text: '',
    format: undefined,
  })
  const [pasted, setPasted] = useState<Pasted | null>(null)
  const formatName = formats.find(([format]) => format === pasted?.format)?.[1]
  return (
    <>
      <PageHeader
        title="Paste a file"
        trail={<PathTrail of={`${pasted?.below ?? (prefix || '/')}file`} />}
      >
        {pasted === null ? (
          'Its secrets are sealed in this browser. The text itself is never sent or stored.'
        ) : (
          <>
            <span>
              Read as {formatName}, and compared with <code>{escapeLine(pasted.below)}</code>
            </span>
            <button type="button" class="plain" onClick={() => setPasted(null)}>
              Edit the text
            </button>
          </>
        )}
      </PageHeader>
      {clusterId !== undefined && pasted !== null && <Compared {...{ pasted, clusterId }} />}
      {clusterId !== undefined && pasted === null && (
        <div class="stack paste-source">
          <CannotSign
            obstacle={obstacle}
            to="propose the file. Do that first, because the text is not kept"
          />
          <SourceForm
            source={source}
            change={(more) => setSource((before) => ({ ...before, ...more }))}
            compare={() => Promise.resolve(source).then(read).then(setPasted)}
          />
        </div>
      )}
    </>
  )
}

function SourceForm({
  source: { folder, text, format },
  change,
  compare,
}: {
  readonly source: Source
  readonly change: (more: Partial<Source>) => void
  readonly compare: () => Promise<void>
}) {
  const { attempt, failure, isBusy } = useAttempt()
  const open = async (file: File): Promise<void> => {
    if (file.size > documentBytesMax)
      throw badInput(`${file.name} is larger than ${documentBytesMax} bytes.`)
    change({
      text: decodeFile(new Uint8Array(await file.arrayBuffer()), file.name),
      format: formatOf(file.name),
    })
  }
  return (
    <form class="panel stack" onSubmit={submitTo(() => attempt(compare))}>
      <div class="paste-fields">
        <Field label="Folder">
          <input
            class="code"
            value={folder}
            required
            spellcheck={false}
            autocapitalize="off"
            placeholder="/prod/shop/"
            onInput={({ currentTarget }) => change({ folder: currentTarget.value.trim() })}
          />
        </Field>
        <Field label="Format">
          <select
            value={format ?? ''}
            onChange={({ currentTarget }) =>
              change({ format: formats.find(([one]) => one === currentTarget.value)?.[0] })
            }
          >
            <option value="">.env or YAML</option>
            {formats.map(([one, name]) => (
              <option key={one} value={one}>
                {name}
              </option>
            ))}
          </select>
        </Field>
      </div>
      <Field label="Text of the file">
        <textarea
          class="code"
          dir="ltr"
          rows={14}
          wrap="off"
          value={text}
          required
          spellcheck={false}
          autocomplete="off"
          autocapitalize="off"
          placeholder={'PORT=8080\nDB_PASSWORD=…'}
          onInput={({ currentTarget }) => change({ text: currentTarget.value })}
        />
      </Field>
      <Field label="Or choose a file">
        <input
          type="file"
          onChange={({ currentTarget: { files } }) => {
            const file = files?.[0]
            if (file !== undefined) attempt(() => open(file))
          }}
        />
      </Field>
      {failure !== null && (
        <div class="failure" role="alert">
          {failure.message.split('\n').map((line) => (
            <p key={line}>{escapeLine(line)}</p>
          ))}
        </div>
      )}
      <p class="buttons">
        <button type="submit" class="first" disabled={isBusy}>
          Compare
        </button>
        <span class="quiet">Nothing is proposed yet.</span>
      </p>
    </form>
  )
}

function read({ folder, text, format }: Source): Pasted {
  const below = folder.replace(/\/?$/, '/')
  if (!isPath(below.slice(0, -1)) || !takesFiles(below))
    throw badInput('Name a folder for settings, such as /prod/shop/.')
  return readPasted(text, format, below)
}

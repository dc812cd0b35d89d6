/** A service's settings as its files. Each line leads to its value, where a change can be proposed. */
import { useState } from 'preact/hooks'
import { layoutPathsOver } from '../../core/approval/index.js'
import { readCurrent } from '../../client/api/in-browser.js'
import { currentFiles, type CurrentFile } from '../../domain/review/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { EntryView, ServiceCell } from '../../domain/queries/index.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { nodeClient } from '../node-client.js'
import { useRefreshed } from '../settled.js'
import { settingsMax } from './read-settings.js'

const linesAtOnce = 500

export function Files({ cell: { folder, running } }: { readonly cell: ServiceCell }) {
  const version = [useLive(({ nodeState }) => nodeState?.version), useSigner()?.keyId].join()
  const answer = useRefreshed(() => readFiles(folder), version)
  return (
    <Answered answer={answer}>
      {({ files, isWhole }) => (
        <>
          {running.some(({ isLatest }) => !isLatest) && (
            <Notice>These are the newest approved values. Not all replicas run them.</Notice>
          )}
          {!isWhole && (
            <Notice tone="warn">
              Only the first {settingsMax.toLocaleString('en')} settings are shown.{' '}
              <a href={linkTo(['values'], { prefix: folder })}>Browse them all</a>
            </Notice>
          )}
          {files.map((file) => (
            <File key={file.name} file={file} />
          ))}
          {files.length === 0 ? (
            <Empty>There are no settings here that you can read.</Empty>
          ) : (
            <p class="quiet small">Choose a line to see its history, or to propose a change.</p>
          )}
        </>
      )}
    </Answered>
  )
}

async function readFiles(
  place: string,
): Promise<{ readonly files: readonly CurrentFile[]; readonly isWhole: boolean }> {
  const prefix = place.slice(0, place.lastIndexOf('/') + 1)
  const [own, above] = await Promise.all([
    place === prefix
      ? nodeClient.list(prefix, { limit: settingsMax + 1 }).then(({ value }) => value)
      : readPaths([place]),
    // A layout further up may be restricted. The settings are then shown without it.
    readPaths(layoutPathsOver(prefix)).catch(() => []),
  ])
  const entries = new Map([...above, ...own.slice(0, settingsMax)].map((one) => [one.path, one]))
  return { files: currentFiles(prefix, [...entries.values()]), isWhole: own.length <= settingsMax }
}

async function readPaths(paths: readonly string[]): Promise<readonly EntryView[]> {
  const { entries } = await readCurrent(nodeClient, paths)
  return paths.flatMap((path) => entries.get(path) ?? [])
}

function File({ file: { name, syntax, lines } }: { readonly file: CurrentFile }) {
  const [count, setCount] = useState(linesAtOnce)
  return (
    <div class="diff-lines service-file">
      <p class="file-head">
        <code>{escapeLine(name)}</code> <span class="quiet">{syntax}</span>
      </p>
      <ol aria-label={escapeLine(name)}>
        {lines.slice(0, count).map(({ text, path }, at) => (
          <li key={at}>
            {path === undefined || text.trim() === '' ? (
              <span>{text}</span>
            ) : (
              // The keyboard stops once at a value of many lines.
              <a
                href={linkTo(['value'], { path })}
                tabIndex={path === lines[at - 1]?.path ? -1 : 0}
              >
                {text}
              </a>
            )}
          </li>
        ))}
      </ol>
      {lines.length > count && (
        <button type="button" onClick={() => setCount(count * 10)}>
          Show more of its {lines.length.toLocaleString('en')} lines
        </button>
      )}
    </div>
  )
}

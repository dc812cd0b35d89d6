/** What the real review shows a signer in a terminal, and how a careful person reads it. */
import { CountersignError } from '../../../../src/base/errors.js'
import { diffLines, planLines } from '../../../../src/cli/present/diff.js'
import { plainStyle } from '../../../../src/cli/terminal-text.js'
import { withDelivery, type DeliverySource } from '../../../../src/client/api/delivery.js'
import { splitIntoFiles, type ShownFile } from '../../../../src/domain/review/index.js'
import type { ShownDiff } from '../../../../src/domain/differences/shown-diff.js'
import type { EntryView } from '../../../../src/domain/queries/index.js'
import { marksIn } from '../model/secrecy.js'
import { isAtOrBelow, isLayout } from '../model/terms.js'
import type { Contents, Difference, Proposal, Sheet } from '../model/terms.js'
import { toStored } from './stored.js'

/** The sentences that tell of each difference. One counts only if it names the setting, or a folder above it. */
const telling: Readonly<Record<Exclude<Difference['what'], 'value'>, RegExp>> = {
  type: /^Files get these strings/,
  name: /^This moves or renames|^Readers find these settings under other names/,
  position: /^The order of these names changes|^This moves or renames/,
  rank: /^New names come in front|^The order of these names changes|^Readers get these names in this order/,
}

/** `values` are those at the time of signing. */
export async function sheetFor({ set, plan = {} }: Proposal, values: Contents): Promise<Sheet> {
  let diff = diffOf(set, values)
  let planned = diffOf(plan, {})
  if (Object.keys({ ...values, ...set }).some(isLayout)) {
    planned = await withDelivery(planned, sourceOf(values), diff)
    diff = await withDelivery(diff, sourceOf(values))
  }
  let text: string | undefined
  let files: readonly ShownFile[] | undefined
  return (difference) => {
    const {
      what,
      setting: { source },
      mayBeAnnounced,
    } = difference
    text ??= [...diffLines(diff, plainStyle), ...planLines(diff, planned, plainStyle, {})].join(
      '\n',
    )
    files ??= splitIntoFiles(diff).files
    const isInFile = files.some((file) => showsInFile(file, difference))
    if (what === 'value')
      return [...(isInFile ? [] : [source]), ...marksIn(JSON.stringify(set[source] ?? null))].every(
        (word) => text?.includes(word),
      )
    if (isInFile || (mayBeAnnounced && announces(text, difference))) return true
    const isAboutIt = (label: string): boolean =>
      isAtOrBelow(label, source) ||
      (['position', 'rank'].includes(what) && isAtOrBelow(source, label))
    return text
      .split(/^ {2}\* |^\S/m)
      .some((said) => telling[what].test(said) && said.match(/(?<=")\/[^" ]+/g)?.some(isAboutIt))
  }
}

/** A file tells of a setting by a line that changes, and of a position by a line that is removed and added. */
function showsInFile({ prefix, syntax, lines }: ShownFile, { what, setting }: Difference): boolean {
  const marked = (mark: string) => lines.filter((line) => line.mark === mark)
  const removed = marked('-')
  const added = marked('+')
  if (what === 'position') {
    const moves = added.some(({ path }) => removed.some((line) => line.path === path))
    return moves && `${setting.source}/`.startsWith(prefix)
  }
  const own = [...removed, ...added].filter(({ path }) => path && isAtOrBelow(setting.source, path))
  return own.length > 0 && (what !== 'type' || syntax === 'yaml')
}

/** Looks for the sentence about later settings, with the place of this one or, for names and order, of a section above. */
function announces(text: string, { what, setting, mayBeAnnounced }: Difference): boolean {
  const sentence =
    what === 'type'
      ? /^Also for settings.* get strings without/
      : /^Also for settings.* get names in this order/
  const address = `/${setting.names.join('/')}`
  return text.split(/^(?=\S)/m).some((row) => {
    const [heading = '', ...said] = row.split(/^ {2}\* /m)
    // The heading names the layout, or the folder of its file.
    const folder = /(\/\S*)\/(?:~layout| +\()/.exec(heading)?.[1] ?? '?'
    const places = said
      .filter((one) => sentence.test(one))
      .flatMap((one) => one.split('As JSON')[0]?.match(/"(\/[^"]*)?"/g) ?? [])
    return places
      .filter(
        (place) => what !== 'type' || mayBeAnnounced === 'for any value' || place.includes('/='),
      )
      .map((place) => folder + place.slice(1, -1).replace(/\/=.*/, ''))
      .some((place) => (what === 'type' ? place === address : isAtOrBelow(address, place)))
  })
}

function diffOf(set: Contents, values: Contents): readonly ShownDiff[] {
  return Object.entries(set).map(([path, after]) => {
    const before = values[path]
    return {
      path,
      modRevision: before ? 1 : 0,
      ...(before && { before: toStored(path, before) }),
      ...(after && { after: toStored(path, after) }),
    }
  })
}

const notSet = new CountersignError('UNKNOWN_PATH', 'The path is not set.')

/** An honest node, and a signer who may read everything. */
function sourceOf(values: Contents): DeliverySource {
  const entries = Object.keys(values)
    .sort()
    .flatMap((path): EntryView[] => {
      const content = values[path]
      return content
        ? [
            {
              path,
              content: toStored(path, content),
              createRevision: 1,
              modRevision: 1,
              changeId: '',
            },
          ]
        : []
    })
  return {
    get(path) {
      const value = entries.find((entry) => entry.path === path)
      return value ? Promise.resolve({ value, revision: 1 }) : Promise.reject(notSet)
    },
    first: (prefix, limit) =>
      Promise.resolve(entries.filter(({ path }) => path.startsWith(prefix)).slice(0, limit)),
    verify: ({ diff }) => Promise.resolve(diff),
    readsFiles: true,
  }
}

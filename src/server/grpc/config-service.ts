import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import type { ReaderPort } from '../access/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Steps } from '../../base/steps.js'
import type { EntryReads } from '../../node/ports/index.js'
import { configMethods } from '../../wire/index.js'
import { entriesPage, readInTurns, valueAt } from '../reading/index.js'
import * as fields from './fields.js'
import { joined, serverStream, unary } from './handlers.js'
import { listLimitMax } from './limits.js'
import { receiptSet } from './more-receipts.js'
import { observeWatch } from './observe-readers.js'
import type { ReportContext } from './report-handlers.js'
import type { Watches } from './watches.js'

const defaultHistoryLimit = 100

/** Each page costs a round trip. The time keeps a slow node's answer well within the caller's deadline. */
const longPageMax = { count: 16_384, ms: 200 }

type Now = () => EntryReads

export function configService(
  context: ReportContext & { readonly pageBytesMax: number },
  node: ReaderPort,
  watches: Watches,
): UntypedServiceImplementation {
  return {
    get: unary(context, configMethods.get, async (request, caller) => {
      const path = fields.path(request.path)
      const viewer = fields.viewer(request.reader)
      const how = { consistency: fields.consistency(request), caller }
      const { value, firstRevision: revision } = await readInTurns(node, how, (now: Now) =>
        valueAt(now, path, viewer),
      )
      if (value === undefined) {
        throw new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`, {
          details: { path, revision },
        })
      }
      return configMethods.get.response.encode({ entry: value, revision })
    }),
    list: unary(context, configMethods.list, async (request, caller) => {
      const query = {
        prefix: fields.prefix(request.prefix),
        ...pageLength(fields.limit(request.limit, listLimitMax), request.longPage),
        ...(request.after !== '' && { after: fields.path(request.after) }),
        viewer: fields.viewer(request.reader),
        bytesMax: context.pageBytesMax,
      }
      const level = fields.watchReceipts(request.receipts)
      const changeIds = new Set<string>()
      const { response } = configMethods.list
      const how = { consistency: fields.consistency(request), caller }
      const { value, revision } = await readInTurns(node, how, (now: Now) =>
        entriesPage(now, query, (entry) => {
          // Genesis needs no receipt.
          if (entry.changeId !== '') changeIds.add(entry.changeId)
          const item = response.encode({ entries: [entry], revision: 0, next: '' })
          return { item, bytes: item.length }
        }),
      )
      const next = value.next ?? ''
      // The pages of a longer list would repeat each other's receipts.
      const isWhole = request.after === '' && next === ''
      const { lineage = false, local } = request
      const receipts =
        level !== null && isWhole
          ? await receiptSet(context, node, { changeIds: [...changeIds], level, lineage, local })
          : {}
      const end = response.encode({ entries: [], revision, next, ...receipts })
      return joined([...value.items, end])
    }),
    watch: serverStream(context, configMethods.watch, (request, call) => {
      const { receipts, lineage = false, consumer: name = '', reader: given, ...rest } = request
      const consumer = fields.optionalId(name, 'consumer')
      const reader = fields.reader(given, consumer)
      const query = {
        ...rest,
        prefix: fields.prefix(request.prefix),
        ...(consumer !== undefined && { consumer }),
        ...(reader !== undefined && { reader }),
      }
      const level = fields.watchReceipts(receipts)
      watches.open(
        node,
        call,
        query,
        level && { level, lineage, observer: observeWatch(context, call, query) },
      )
      const over = reader && context.reports?.reading(reader, query.prefix, context.reader)
      // grpc-js reports every finished call as cancelled.
      if (over !== undefined) call.once('cancelled', over)
    }),
    history: unary(context, configMethods.history, async (request, caller) => {
      const path = fields.path(request.path)
      const page = {
        limit: fields.limit(request.limit, defaultHistoryLimit),
        ...(request.before !== 0 && { before: request.before }),
        bytesMax: context.pageBytesMax,
      }
      const how = { consistency: fields.consistency(request), caller }
      const { value, firstRevision: revision } = await readInTurns(node, how, (now: Now) =>
        encodedHistory(now, path, page),
      )
      return joined([...value, configMethods.history.response.encode({ items: [], revision })])
    }),
  }
}

function pageLength(
  limit: number,
  isLong = false,
): { readonly limit: number; readonly isEnough?: (count: number) => boolean } {
  if (!isLong) return { limit }
  const untilMs = performance.now() + longPageMax.ms
  return {
    limit: longPageMax.count,
    isEnough: (count) => count >= limit && performance.now() >= untilMs,
  }
}

/**
 * Encodes as many writes as fit, and at least one so that paging makes progress. Past writes never change, so the
 * result is consistent with the first revision.
 */
function* encodedHistory(
  now: Now,
  path: string,
  page: { readonly limit: number; readonly before?: number; readonly bytesMax: number },
): Steps<readonly Uint8Array[]> {
  const parts: Uint8Array[] = []
  let { before = Number.MAX_SAFE_INTEGER, bytesMax: left } = page
  while (parts.length < page.limit) {
    const [write] = now().history(path, { limit: 1, before })
    if (write === undefined) break
    yield 0
    const part = configMethods.history.response.encode({ items: [write], revision: 0 })
    left -= part.length
    if (left < 0 && parts.length > 0) break
    parts.push(part)
    before = write.modRevision
    yield part.length
  }
  return parts
}

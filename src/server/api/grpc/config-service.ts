import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import type { ReaderPort } from '../access/index.js'
import { CountersignError } from '../../../base/errors.js'
import { prefixesIn } from '../../../base/prefixes.js'
import type { Steps } from '../../../base/steps.js'
import type { EntryReads } from '../../node/ports/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { configMethods } from '../../../wire/index.js'
import { readInSlices, valueAt } from '../reading/index.js'
import * as fields from './fields.js'
import { joined, serverStream, unary } from './handlers.js'
import { listLimitMax } from './limits.js'
import { listPage } from './list-page.js'
import { receiptSet } from './more-receipts.js'
import { callerOf, observeWatch } from './observe-readers.js'
import type { ReportContext } from './report-handlers.js'
import type { Watches } from './watches.js'

const defaultHistoryLimit = 100

type Now = () => EntryReads

export function configService(
  context: ReportContext & { readonly pageBytesMax: number },
  node: ReaderPort,
  watches: Watches,
): UntypedServiceImplementation {
  const noteRead = (
    peer: string,
    prefixes: readonly string[],
    more = {},
  ): (() => void) | undefined =>
    context.sightings?.guests.reading(
      node.present,
      { ...callerOf(context, peer), ...more },
      prefixes,
    )
  return {
    get: unary(context, configMethods.get, async (request, caller) => {
      const path = fields.path(request.path)
      const viewer = fields.viewer(request.reader)
      noteRead(caller.peer, [path])?.()
      const how = { consistency: fields.consistency(request), caller }
      const { value, firstRevision: revision } = await readInSlices(node, how, (now: Now) =>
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
        ...fields.range(request),
        limit: fields.limit(request.limit, listLimitMax),
        isLong: request.longPage === true,
        ...(request.after !== '' && { after: fields.path(request.after) }),
        viewer: fields.viewer(request.reader),
        bytesMax: context.pageBytesMax,
      }
      noteRead(caller.peer, prefixesIn(query))?.()
      const level = fields.watchReceipts(request.receipts)
      const how = { consistency: fields.consistency(request), caller }
      const { value, revision } = await readInSlices(node, how, listPage(node.versions, query))
      const { entries, next, changeIds } = value
      // The pages of a longer list would repeat each other's receipts.
      const isWhole = request.after === '' && next === ''
      const { lineage = false, local, deflate } = request
      const receipts =
        level !== null && isWhole
          ? await receiptSet(context, node, { changeIds, level, lineage, local, deflate })
          : {}
      const end = configMethods.list.response.encode({ entries: [], revision, next, ...receipts })
      return joined([entries, end])
    }),
    watch: serverStream(context, configMethods.watch, (request, call) => {
      const { receipts, lineage = false, consumer: name = '', reader: given, ...rest } = request
      const consumer = fields.optionalId(name, 'consumer')
      const reader = fields.reader(given, consumer)
      const query = {
        ...rest,
        ...fields.range(request),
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
      const prefixes = prefixesIn(query)
      const isEdge = query.everyStage === true || undefined
      const ends = [
        noteRead(call.getPeer(), prefixes, definedFields({ name: consumer, isEdge })),
        ...(reader
          ? prefixes.map((one) => context.reports?.reading(reader, one, context.reader))
          : []),
      ]
      // grpc-js reports every finished call as cancelled.
      call.once('cancelled', () => ends.forEach((end) => end?.()))
    }),
    history: unary(context, configMethods.history, async (request, caller) => {
      const path = fields.path(request.path)
      const page = {
        limit: fields.limit(request.limit, defaultHistoryLimit),
        ...(request.before !== 0 && { before: request.before }),
        bytesMax: context.pageBytesMax,
      }
      const how = { consistency: fields.consistency(request), caller }
      const { value, firstRevision: revision } = await readInSlices(node, how, (now: Now) =>
        encodedHistory(now, path, page),
      )
      return joined([...value, configMethods.history.response.encode({ items: [], revision })])
    }),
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

/** The methods whose request or answer has another shape than the one derived from its message. */
import type { PlainReport } from '../../core/approval/index.js'
import type { Envelope } from '../../core/signing/index.js'
import type { HealingView, Viewer } from '../../domain/queries/index.js'
import * as derived from '../generated/codecs.js'
import type { PreviewWithoutDiff, Reader } from '../generated/messages.js'
import { countersign, malformed } from '../protobuf.js'
import { answerCodec, reshaped, type Codec, type Method } from './codec.js'

// ---- Config -----------------------------------------------------------------------------------

interface ReaderFields {
  readonly reader?: Reader
  readonly tree?: boolean
}

type WithViewer<Request> = Omit<Request, keyof ReaderFields> & { readonly reader?: Viewer }

const treeFields: object = { reader: null, tree: true }

/** `tree` takes precedence if a reader is named too. `Object.assign` is faster than a spread with further fields. */
function withViewer<Request extends ReaderFields, Response>(
  method: Method<Request, Response>,
): Method<WithViewer<Request>, Response> {
  const read = (request: Request): WithViewer<Request> => {
    if (request.tree !== true) return request
    const { tree: _tree, ...others } = request
    return Object.assign(others as WithViewer<Request>, { reader: 'tree' as const })
  }
  const write = (request: WithViewer<Request>): Request =>
    (request.reader === 'tree' ? Object.assign({}, request, treeFields) : request) as Request
  return { ...method, request: reshaped(method.request, read, write) }
}

export type ReportRequest = { readonly envelope: Envelope } | PlainReport

const reportRequest = reshaped(
  derived.configMethods.report.request,
  ({ envelope, ...report }): ReportRequest => {
    if (envelope === undefined) return report
    if (report.units.length > 0) throw malformed('A report has either an envelope or units')
    return { envelope }
  },
  (request) => ('units' in request ? request : { ...request, everyMs: 0, units: [] }),
)

export const configMethods = {
  ...derived.configMethods,
  get: withViewer(derived.configMethods.get),
  list: withViewer(derived.configMethods.list),
  report: { ...derived.configMethods.report, request: reportRequest },
}

// ---- Changes ----------------------------------------------------------------------------------

type BesidePreview = Pick<PreviewWithoutDiff, 'risk' | 'revision'>
type PreviewAnswer<Fields> = { readonly preview: Omit<Fields, keyof BesidePreview> } & BesidePreview

function nestPreview<Fields extends BesidePreview>(
  codec: Codec<Fields>,
): Codec<PreviewAnswer<Fields>> {
  return reshaped(
    codec,
    ({ risk, revision, ...preview }): PreviewAnswer<Fields> => ({ preview, risk, revision }),
    ({ preview, risk, revision }) => ({ ...preview, risk, revision }) as Fields,
  )
}

const { preview } = derived.changesMethods
const previewClass = () => countersign.v1.PreviewResponse

export const changesMethods = {
  ...derived.changesMethods,
  preview: { ...preview, response: nestPreview(preview.response) },
}

/** The same call for a caller that shows no diff, and so need not decode its values. */
export const previewWithoutDiff = {
  ...preview,
  response: nestPreview(
    answerCodec(previewClass, derived.readPreviewWithoutDiff, derived.writePreviewWithoutDiff),
  ),
}

/** Encodes a part of a preview's answer. Its values can be megabytes, which is too much for one time slice. */
export const previewDiff = answerCodec(
  previewClass,
  derived.readPreviewDiff,
  derived.writePreviewDiff,
)

// ---- Cluster and Signals ----------------------------------------------------------------------

const healingAnswer = reshaped(
  derived.clusterMethods.getHealing.response,
  ({ revision, ...healing }): { readonly healing: HealingView; readonly revision: number } => ({
    healing: { autopilot: undefined, ...healing },
    revision,
  }),
  ({ healing: { autopilot, ...others }, revision }) => ({
    revision,
    ...others,
    ...(autopilot && { autopilot }),
  }),
)

export const clusterMethods = {
  ...derived.clusterMethods,
  getHealing: { ...derived.clusterMethods.getHealing, response: healingAnswer },
}

const sampleOutcomes = reshaped(
  derived.signalsMethods.post.response,
  ({ outcomes }) => outcomes,
  (outcomes) => ({ outcomes }),
)

export const metricsMethods = {
  ...derived.signalsMethods,
  post: { ...derived.signalsMethods.post, response: sampleOutcomes },
}

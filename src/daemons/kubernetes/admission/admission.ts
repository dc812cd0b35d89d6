import type { Reader } from '../../../core/approval/index.js'
import { certificatesIn, summaryOf, type LiveIdentity } from '../../../base/certificates.js'
import type { CountersignError } from '../../../base/errors.js'
import { openCopy, type CopyOptions } from '../../edge/index.js'
import { listenOn } from '../../../server/api/http/index.js'
import { decideOrWarn, imageFieldsOf, type FinalDecision } from './decide.js'
import { CopyReader, policyIfStale, type PolicyState } from './state.js'
import { admissionLimits } from './limits.js'
import { nextExceptionEndMs } from './policy.js'
import { policiesPrefix } from './policy-schema.js'
import { readReview, reviewAnswer, type AdmissionReview } from './review.js'
import { createAdmissionMetrics, createStatusServer, type AdmissionStatus } from './status.js'
import { createWebhookServer, webhookPath } from './webhook-server.js'

export interface AdmissionOptions extends Omit<CopyOptions, 'completed'> {
  /** The webhook's name. Its policy is at `/admission/<name>`. */
  readonly name: string
  /** Its Kubernetes cluster as a replica of staged rollouts. Without one, a change arrives in its last stage. */
  readonly unit?: Reader | undefined
  /** The `host:port` of the webhook. `http` is that of the probes and metrics. */
  readonly listen: string
  readonly http: string
  readonly tls: LiveIdentity
  /** A CA in PEM. If set, callers need a client certificate from this CA. */
  readonly clientCa?: string
  /** A monotonic clock. */
  readonly elapsedMs: () => number
  /** Writes a log line. Returns false if the line was dropped. */
  readonly log: (event: AdmissionEvent) => boolean
}

export type AdmissionEvent =
  | { readonly event: 'started'; readonly url: string; readonly statusUrl: string }
  | {
      readonly event: 'policy'
      readonly path: string
      readonly state: PolicyState['kind']
      readonly faults: readonly string[]
    }
  | ({ readonly event: 'decision'; readonly time: string; readonly revision: number } & Omit<
      AdmissionReview,
      'object' | 'oldObject' | 'body'
    > &
      Pick<FinalDecision, 'allowed' | 'reason' | 'wouldDeny' | 'images'>)
  | { readonly event: 'bad request'; readonly status: number }
  | { readonly event: 'error'; readonly message: string }

export interface Admission {
  /** The URL to which the API server posts its reviews. */
  readonly url: string
  readonly statusUrl: string
  status(): AdmissionStatus
  stop(): Promise<void>
}

/** The webhook answers from its stored copy at once. Throws CONFIG_INVALID and the errors of {@link openCopy}. */
export async function startAdmission(options: AdmissionOptions): Promise<Admission> {
  const { tls, clientCa, elapsedMs, wallMs } = options
  const policyPath = `${policiesPrefix}${options.name}`
  let refreshedMs = 0
  let logLinesLost = 0
  let logged: PolicyState | null = null
  const log = (event: AdmissionEvent): void => {
    if (!options.log(event)) logLinesLost += 1
  }
  const copy = await openCopy(
    { ...options, completed: logPolicy },
    {
      activated() {
        reader.changed()
        logPolicy()
      },
      refreshed() {
        refreshedMs = elapsedMs()
      },
    },
  )
  const startedMs = (refreshedMs = elapsedMs())
  const reader = new CopyReader({
    copy,
    policyPath,
    reader: options.readAs?.person ?? null,
    unit: options.unit,
    silentMs: () => elapsedMs() - refreshedMs,
  })
  const metrics = createAdmissionMetrics(status)
  const undo: (() => unknown)[] = [() => copy.close()]
  const stop = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) await step()
  }
  try {
    // Only log the error. No request may stop the webhook, because every new pod depends on it.
    const unexpected = ({ message }: CountersignError): void => {
      log({ event: 'error', message })
    }
    const probes = createStatusServer(status, metrics.registry, () => reader.now(), unexpected)
    const statusUrl = await listenOn(probes, options.http, 'probes and metrics')
    undo.push(() => probes.close())
    const webhook = createWebhookServer({
      tls,
      clientCa,
      answer,
      unexpected,
      refused(httpStatus) {
        metrics.refused()
        log({ event: 'bad request', status: httpStatus })
      },
    })
    const url = `${await listenOn(webhook, options.listen, 'the webhook')}${webhookPath}`
    undo.push(() => webhook.close())
    log({ event: 'started', url, statusUrl })
    logPolicy()
    copy.follower.start()
    undo.push(() => copy.follower.stop())
    return { url, statusUrl, status, stop }
  } catch (thrown) {
    await stop()
    throw thrown
  }

  function answer(body: Buffer): object {
    const beganMs = elapsedMs()
    const current = reader.now()
    const review = readReview(body, (kind) => imageFieldsOf(kind, current))
    const decision = decideOrWarn(review, current)
    metrics.decided(decision, (elapsedMs() - beganMs) / 1000)
    // The objects stay out of the log: the environment of a container may hold secrets.
    const { object: _object, oldObject: _oldObject, body: _body, ...request } = review
    const { allowed, reason, wouldDeny, images } = decision
    log({
      event: 'decision',
      time: new Date(wallMs()).toISOString(),
      allowed,
      reason,
      ...(wouldDeny !== undefined && { wouldDeny }),
      ...request,
      images,
      revision: copy.edgeData.view.revision,
    })
    return reviewAnswer(review.uid, decision)
  }

  function logPolicy(): void {
    const { state } = reader.now()
    if (state === logged || (state.kind === logged?.kind && !('faults' in state))) return
    logged = state
    const faults = 'faults' in state ? state.faults : []
    log({ event: 'policy', path: policyPath, state: state.kind, faults })
  }

  function status(): AdmissionStatus {
    const current = reader.now()
    const { state } = current
    const stale = policyIfStale(current) !== null
    // After a long downtime, stay unready for a few seconds of catching up: other replicas are more current.
    const isCatchingUp = stale && elapsedMs() - startedMs < admissionLimits.catchUpMs
    const ofCopy = copy.status()
    const endMs =
      state.kind === 'active' ? nextExceptionEndMs(state.policy, current.nowMs) : Infinity
    const [own] = certificatesIn(tls.certificate)
    return {
      ...ofCopy,
      ready: ofCopy.ready && !isCatchingUp,
      stale,
      logLinesLost,
      policy: {
        path: policyPath,
        state: state.kind,
        faults: 'faults' in state ? state.faults.length : 0,
        fail: state.kind === 'active' ? state.policy.fail : null,
        exceptionEndsAtMs: endMs === Infinity ? null : endMs,
      },
      certificate: { endsAtMs: own === undefined ? 0 : summaryOf(own).endsAtMs },
    }
  }
}

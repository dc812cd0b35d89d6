import {
  ErrorCode,
  OpenFeatureEventEmitter,
  ServerProviderEvents,
  StandardResolutionReasons,
  type EvaluationContext,
  type JsonValue,
  type Provider,
  type ResolutionDetails,
} from '@openfeature/server-sdk'
import { nameOfSegment, segmentsOfName } from '../../../core/approval/index.js'
import { evaluateFlag } from '../../../domain/flags/index.js'
import type { Config, LiveConfig } from '../config.js'

/**
 * An OpenFeature provider. Flags are the values under a prefix, and a flag's key is its name in the imported file,
 * or the rest of its path. Closing the provider does not close the configuration.
 *
 *     const config = await openConfig({ cluster: '/etc/countersign', prefix: '/prod/checkout/' })
 *     await OpenFeature.setProviderAndWait(new CountersignProvider(config))
 */
export class CountersignProvider implements Provider {
  readonly metadata = { name: 'countersign' } as const
  readonly runsOn = 'server'
  readonly events = new OpenFeatureEventEmitter()
  readonly #config: Config & Partial<Pick<LiveConfig, 'nameOf' | 'pathsOf'>>
  readonly #prefix: string
  readonly #sample: ReturnType<LiveConfig['sampleFor']>
  #unsubscribes: readonly (() => void)[] = []

  /** `prefix` is resolved like a name in {@link Config.get}. */
  constructor(config: Config, prefix = 'flags/') {
    this.#config = config
    this.#prefix = prefix
    this.#sample = (config as Config & Partial<Pick<LiveConfig, 'sampleFor'>>).sampleFor?.(prefix)
  }

  initialize(): Promise<void> {
    const { events } = this
    const config = this.#config
    let isReady = config.status.isFresh
    this.#unsubscribes = [
      config.on('change', ({ paths }) => {
        const flagsChanged = this.#keysOf(paths)
        if (flagsChanged.length === 0) return
        events.emit(ServerProviderEvents.ConfigurationChanged, { flagsChanged })
      }),
      config.on('stale', ({ message }) => {
        if (isReady) events.emit(ServerProviderEvents.Stale, { message })
      }),
      config.on('fresh', () => {
        events.emit(ServerProviderEvents.Ready)
      }),
    ]
    // OpenFeature requires this (2.8.2). SDK 1.23 emits its own, but attaches a program's handlers only after this call.
    events.emit(ServerProviderEvents.Ready)
    if (!isReady) {
      // The SDK emits Ready after `initialize` resolves, so Stale has to come later.
      setImmediate(() => {
        isReady = true
        const { isFresh, why } = config.status
        if (!isFresh) events.emit(ServerProviderEvents.Stale, { message: why?.message ?? '' })
      })
    }
    return Promise.resolve()
  }

  onClose(): Promise<void> {
    for (const end of this.#unsubscribes) end()
    return Promise.resolve()
  }

  resolveBooleanEvaluation(
    key: string,
    defaultValue: boolean,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<boolean>> {
    return this.#resolve(key, defaultValue, context, (value) => typeof value === 'boolean')
  }

  resolveStringEvaluation(
    key: string,
    defaultValue: string,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<string>> {
    return this.#resolve(key, defaultValue, context, (value) => typeof value === 'string')
  }

  resolveNumberEvaluation(
    key: string,
    defaultValue: number,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<number>> {
    return this.#resolve(key, defaultValue, context, (value) => typeof value === 'number')
  }

  /** Also resolves lists, if the default is a list. */
  resolveObjectEvaluation<T extends JsonValue>(
    key: string,
    defaultValue: T,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<T>> {
    return this.#resolve(key, defaultValue, context, (value) => isLike(value, defaultValue))
  }

  #resolve<T extends JsonValue>(
    key: string,
    defaultValue: T,
    context: EvaluationContext,
    isOfType: (value: unknown) => boolean,
  ): Promise<ResolutionDetails<T>> {
    const failed = (errorCode: ErrorCode, errorMessage: string) =>
      Promise.resolve({
        value: defaultValue,
        reason: StandardResolutionReasons.ERROR,
        errorCode,
        errorMessage,
      })
    this.#sample?.note(context)
    const flag = this.#config.get(this.#prefix + key, null)
    if (flag === null && !this.#isSet(key))
      return failed(ErrorCode.FLAG_NOT_FOUND, `There is no flag ${key}.`)
    const name = this.#config.nameOf?.(this.#prefix, key) ?? key
    const found = evaluateFlag(name, flag, context)
    if (found.kind === 'error') return failed(ErrorCode[found.code], found.why)
    const { value, variant, reason } = found
    if (!isOfType(value)) {
      return failed(
        ErrorCode.TYPE_MISMATCH,
        `Flag ${key} has the wrong type: ${JSON.stringify(value)}.`,
      )
    }
    return Promise.resolve({ value: value as T, reason, ...(variant !== null && { variant }) })
  }

  /** Tells a flag that is set to `null` from a missing one. */
  #isSet(key: string): boolean {
    try {
      return this.#config.get(this.#prefix + key) === null
    } catch {
      return false
    }
  }

  /** Returns each key that finds a changed value: in both spellings, and also those of the folders above it. */
  #keysOf(paths: readonly string[]): string[] {
    const config = this.#config
    const folders = config.pathsOf?.(this.#prefix) ?? [config.pathOf(this.#prefix)]
    const keys = new Set<string>()
    for (const path of paths) {
      const all = folders.find((folder) => path.startsWith(folder))
      if (all === undefined) continue
      let stored = ''
      let named = ''
      for (const segment of path.slice(all.length).split('/')) {
        const name = this.#nameOf(all + stored, segment)
        keys.add(named + name).add(stored + segment)
        stored += `${segment}/`
        named += `${name}/`
      }
    }
    return [...keys]
  }

  /** A long name is shortened in its path, and only the layout of its folder has all of it. */
  #nameOf(folder: string, segment: string): string {
    const names = segment.includes('~~')
      ? Object.keys(this.#config.get(folder.slice(0, -1), {}))
      : []
    return names.find((name) => segmentsOfName(name)[0] === segment) ?? nameOfSegment(segment)
  }
}

function isLike(value: unknown, defaultValue: JsonValue): boolean {
  return (
    typeof value === 'object' &&
    value !== null &&
    Array.isArray(value) === Array.isArray(defaultValue)
  )
}

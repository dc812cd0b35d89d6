/** What one run of a program has shown. Unapproved content can have shaped all of its texts. */

export type StepName = 'validator' | 'start'

export interface ObservedStep {
  readonly name: StepName
  readonly output: string
  readonly tookMs: number
  readonly failure?: TrialFailure
}

export interface TrialFailure {
  /** `limited` says nothing about the values: the trial lacked memory, or a command could not do its work. */
  readonly kind: 'ended' | 'late' | 'limited'
  /** A clause such as "nginx ended with exit code 1". */
  readonly clause: string
}

export interface TrialReply {
  /** Names the request without its query or arguments, which may hold a secret. */
  readonly request: string
  /** A phrase to follow the name, such as "answers 502". */
  readonly status: string
  /** Absent for a command, and if nothing has answered. */
  readonly httpStatus?: number
  /** 0 is a success, 1 a refusal such as 404, and 2 a fault or no answer. */
  readonly severity: 0 | 1 | 2
  readonly body: string
}

export interface Observation {
  /** Only the last one can have a failure. */
  readonly steps: readonly ObservedStep[]
  readonly replies: readonly TrialReply[]
  /** Set if the values name a folder that holds files of other services. */
  readonly lacksForeignFiles?: boolean
}

export const failedStep = ({
  steps,
}: Observation): (ObservedStep & { failure: TrialFailure }) | undefined =>
  steps.find((step): step is ObservedStep & { failure: TrialFailure } => step.failure !== undefined)

/** A property that must hold after the faults have ended. */
export interface Check {
  readonly name: string
  readonly holds: boolean
  /** One sentence about what was observed. */
  readonly fact: string
}

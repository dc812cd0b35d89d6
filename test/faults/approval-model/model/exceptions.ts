/**
 * Every exception to a promise, with the words of the manual that grant it. The model knows feature levels and excuses
 * only through this table, and a test fails when the manual loses the words.
 */
export interface Exception {
  /** The first and the last feature level at which it holds. */
  readonly levels: readonly [from: number, to: number]
  readonly sentence: string
}

/** These are granted in docs/security.md. */
const since = (level: number, sentence: string): Exception => ({
  levels: [level, Infinity],
  sentence,
})
const always = (sentence: string): Exception => since(1, sentence)
/** These are granted under "Feature levels" in docs/approval-features.md. */
const below = (level: number, sentence: string): Exception => ({ levels: [1, level - 1], sentence })

export const exceptions = {
  'a low-risk path needs one approval': always(''),
  'an emergency needs one approval': always(''),
  'emergencies and rollbacks have their own rules': always(''),
  'a folder with its own rule is independent': always(''),
  'a permission for a folder covers its spellings': always(''),
  'a layout applies to later values': always(''),
  'taking rights away passes a freeze': always(''),
  'nobody vetoes their own removal': always(''),
  'a freeze can be lifted': always(''),
  'a lapse passes a freeze': always(''),
  'a rollback needs no ticket or check': always(''),
  'only settings have stages and checks': always(''),
  'secrets are promoted unseen': always(''),
  'a restore keeps an emergency': always(''),
  'a path refuses its lapse': always(''),
  'an overdue emergency is uncovered': always(''),
  'a secret is checked when it is proposed': always(''),
  'an abort or lapse restores any secret': always(''),
  'an active change keeps its terms': always(''),
  'first values skip stages': since(15, ''),
  'approvers waive reports': since(15, ''),
  'old values skip stages and promotion': since(16, ''),
  'a rewrite skips stages and promotion': since(16, ''),
  'a cure ends a stage early': since(16, ''),
  'a replacement asks for a rollback': since(16, ''),
  'two people cannot block a rollback': always(''),
  'a deployment can always be revoked': always(''),
  'a change shows the paths that it asserts': always(''),
  'promotion counts time alone': below(15, ''),
  'a prompt rollback skips stages and promotion': below(16, ''),
  'access goes by the written path': below(16, ''),
  'an emergency lapses whole or not at all': below(16, ''),
  'a layout reaches beyond a permission': below(16, ''),
  'a rollback ignores dependent changes': below(16, ''),
  'a rollback restores any secret': below(16, ''),
  'an agent names its sponsor': below(16, ''),
  'first values go by the scope': below(16, ''),
} as const

export type ExceptionName = keyof typeof exceptions

/** The exceptions of one history. */
export class Excuses {
  /** The exceptions that a deed has needed. */
  readonly used = new Set<ExceptionName>()

  grant(name: ExceptionName, level: number): boolean {
    const [from, to] = exceptions[name].levels
    if (level < from || level > to) return false
    this.used.add(name)
    return true
  }
}

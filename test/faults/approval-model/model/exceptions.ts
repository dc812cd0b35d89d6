/**
 * Every exception to a promise, with the words of the manual that grant it. The model knows feature levels and excuses
 * only through this table, and a test fails when the manual loses the words.
 */
export interface Exception {
  /** The first and the last feature level at which it holds. */
  readonly levels: readonly [from: number, to: number]
  readonly sentence: string
}

/** These are granted in docs/reference/security.md. */
const since = (level: number, sentence: string): Exception => ({
  levels: [level, Infinity],
  sentence,
})
const always = (sentence: string): Exception => since(1, sentence)
/** docs/operating/upgrading.md grants those of the last release's level. The others describe only how old logs replay. */
const below = (level: number, sentence: string): Exception => ({ levels: [1, level - 1], sentence })

const noFreezeStops =
  'No freeze stops the lifting of a freeze, the automatic rollback of an unratified emergency, or a change that only takes rights away.'

/** Only the histories of `--standing` need these. */
export const standingExceptions = {
  // Standing approvals
  'one person chooses': since(
    16,
    'One named person or pipeline sets a value that a standing approval spells out',
  ),
  'a choice skips promotion': since(16, 'Such a change, a *switch*, skips promotion'),
  'a choice skips stages': since(16, 'also the stages if the approval says so'),
  'a form needs one approval': since(
    16,
    "A pipeline's change that has an approved form needs only one approval",
  ),
  'the way back stays open': since(
    16,
    'Unless a person has suspended it, a suspended approval still allows a return to the previous values.',
  ),
  'a switch outlasts an incident': since(
    17,
    'Neither an incident nor the rollback of another change suspends an approval',
  ),
  'a choice passes a freeze of detectors': since(17, 'a freeze by detectors stops no switch'),
  'a rollback must overwrite a choice': since(
    17,
    'A rollback overwrites a later switch only if a quorum has signed its values, if it undoes a pre-approved change under the same approval, or if the switch repeats the value that it undoes.',
  ),

  // Temporary changes
  'an end passes a freeze': since(
    16,
    'No freeze, window or dependent change stops an end that is due.',
  ),
  'an extension skips stages and promotion': since(16, 'An extension skips stages and promotion.'),
  'a path refuses its end': since(16, 'A temporary value stays if the earlier one cannot return'),
  'a rollout keeps an ended value': since(
    16,
    'Readers that a later rollout has not reached keep the value until that rollout ends.',
  ),
  'a pause prolongs no ended value': since(16, 'If it is paused, it is rolled back.'),

  // Clock resets
  'a clock reset passes a freeze': always(
    'Nor does a freeze stop a change that sets the clock back.',
  ),
} as const

export const exceptions = {
  // Approvals
  'a low-risk path needs one approval': always(
    "A human's change of a low-risk path needs only one approval",
  ),
  'an emergency needs one approval': always(
    'needs only one approval, and so does an emergency that can be rolled back automatically',
  ),
  'emergencies and rollbacks have their own rules': always(
    'Rules for emergencies and for proposed rollbacks replace the ordinary ones.',
  ),
  'a rollback needs no ticket or check': always(
    'A proposed rollback needs neither the ticket nor the checks of the ordinary rules.',
  ),
  'nobody vetoes their own removal': always('Nobody can veto their own removal.'),
  'a replacement asks for a rollback': since(16, 'by a request or by approving its replacement'),
  'an active change keeps its terms': always(
    'A higher feature level does not check again what is active already.',
  ),

  // Effects
  'a folder with its own rule is independent': always(
    'A folder with a rule of its own is independent of those that are spelled alike.',
  ),
  'a permission for a folder covers its spellings': always(
    'A permission for a whole folder includes the other spellings of its paths.',
  ),
  'an emergency reaches spellings in other folders': always(
    'Unless a further rule guards them, an emergency at an existing path can reach its spellings in other folders',
  ),
  'a scope or rollback rule includes the effect': always(
    'an AI agent or a rule for rollbacks can reach all settings in the effect of its paths',
  ),
  'a layout applies to later values': always('A layout also applies to later values'),

  // Freezes
  'a freeze can be lifted': always(noFreezeStops),
  'a lapse passes a freeze': always(noFreezeStops),
  'taking rights away passes a freeze': always(noFreezeStops),

  // Stages, promotion and checks
  'only settings have stages and checks': always(
    'Stages, promotion and checks bind only ordinary changes of settings.',
  ),
  'old values skip stages and promotion': since(
    16,
    'Going back to values that all readers have had skips stages and promotion',
  ),
  'a rewrite skips stages and promotion': since(
    16,
    'and so does a rewrite that alters nothing. One that only takes names out of a layout skips the promotion.',
  ),
  'first values skip stages': since(
    15,
    'The first values of a service skip the stages where no replica reads them.',
  ),
  'unread paths skip stages': since(
    19,
    'A change that no service reads skips the stages of a rule that asks for reports',
  ),
  'unread paths wait for no reports': since(19, 'and waits for no reports'),
  'approvers waive reports': since(15, 'Approvers can let a stage pass without reports'),
  'a cure ends a stage early': since(16, 'a stage that cures replicas ends early'),

  // Lapses
  'a path refuses its lapse': always(
    'Their automatic rollback leaves out a path that is one-way, or whose old value fails a newer schema or is left from another emergency that was rolled back in this way.',
  ),
  'a restore keeps an emergency': always('A restore keeps an emergency, and marks it as overdue.'),
  'a lapse first ends what lies over it': since(
    16,
    'The automatic rollback first ends the rollouts and emergencies over its paths.',
  ),
  'an emergency stays under a later change': always(
    "The emergency's value stays under later changes that cannot be ended, or that cover all its paths.",
  ),

  ...standingExceptions,

  // Dependent changes
  'two people cannot block a rollback': always(
    'Dependent changes hold up a rollback only if two people have approved them',
  ),
  'a deployment can always be revoked': always(
    'never hold up the revocation of a deployment or a right',
  ),
  'an emergency builds on what may end': always(
    'A dependent emergency holds up neither the automatic rollback of an unratified emergency nor the end of a rollout.',
  ),

  // Secrets
  'secrets are promoted unseen': always('A promotion cannot compare sealed values.'),
  'a secret is checked when it is proposed': always(
    'The recipient of a secret is checked only when the secret is first proposed',
  ),
  'an abort or lapse restores any secret': always(
    'The automatic rollback of an unratified emergency, or an aborted rollout, can bring back one for a replaced identity',
  ),
  'an abort restores a replaced secret': since(
    19,
    'Until its last stage begins, a rollout that replaces a secret can be aborted',
  ),
  'a new secret does not lapse': since(
    19,
    'An emergency that replaces a secret for good is not rolled back automatically.',
  ),
  'a change shows the paths that it asserts': always(
    'A change shows the names of the paths that it asserts, even restricted ones.',
  ),

  // Older levels
  'an emergency stays by its own rules': below(
    19,
    'An emergency stays for good without the approvals that the ordinary rules of its paths ask for.',
  ),
  'a layout is served whole': below(
    15,
    'A layout from that time is served with its restricted names.',
  ),
  'promotion counts time alone': below(15, 'Promotion counts time alone.'),
  'access goes by the written path': below(
    16,
    'A scope, a group or a key gives access without the rules for `/sys/readers/`. A pre-approved rollback can give back a scope, a replaced identity',
  ),
  'a rollback restores any secret': below(
    16,
    'a replaced identity, or a secret that is sealed for it',
  ),
  'one person rolls back a policy': below(
    16,
    'One person can roll back a policy, if its rule allows one.',
  ),
  'an emergency lapses whole or not at all': below(
    16,
    'An emergency that is not ratified is rolled back whole or not at all, so a one-way path or a later write keeps all its values.',
  ),
  'an emergency reaches beyond its rule': below(
    16,
    'Through a layout or another spelling, it can reach settings beyond its rule.',
  ),
  'a rollback ignores dependent changes': below(
    16,
    'A rollback ignores the changes that depend on its target.',
  ),
  'a prompt rollback skips stages and promotion': below(
    16,
    'A proposed rollback skips stages and promotion only during the bake time of its target.',
  ),
  'a stage comes before its rollback': below(
    16,
    'A stage can begin at the moment at which its rollback is due.',
  ),
  'a mark applies to a value that comes back': below(
    16,
    'A new plain mark of a layout also changes the type of a value that an open rollback brings back.',
  ),
  'a rollback overwrites choices': below(
    17,
    'A rollback overwrites later pre-approved changes that lie wholly on its paths.',
  ),
  'a replaced secret comes back': below(
    19,
    'A pre-approved rollback, or an emergency that is not ratified, brings a replaced secret back',
  ),
  'an agent names its sponsor': below(
    16,
    'A pipeline or AI agent can name any person as its sponsor',
  ),
  'first values go by the scope': below(
    16,
    'First values skip stages even if the replicas of a surrounding service read them.',
  ),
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

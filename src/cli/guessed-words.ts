/**
 * Words that people know from other tools, and the command that does the job here. A guess is never run: `rm` and
 * `lgtm` would sign something, and a word that works once has to work in every later version.
 */

const run = (line: string): string => `\`countersign ${line}\``

const advice: readonly (readonly [guesses: string, next: string])[] = [
  [
    'log, logs',
    `${run('changes')} lists the changes, and ${run('history PATH')} those of one path.`,
  ],
  [
    'set, put, write, edit, update, add, create, new, commit, push, submit, request',
    `To change a value, propose it: ${run('propose --set PATH=VALUE --title TEXT')}.`,
  ],
  [
    'rm, del, delete, remove, unset',
    `To delete a value, propose it: ${run('propose --delete PATH --title TEXT')}.`,
  ],
  [
    'undo, revert, roll-back',
    `${run('rollback CHANGE')} undoes an active change, and ${run('withdraw CHANGE')} closes an open one.`,
  ],
  ['cancel, abort, close, abandon', `To close your own change: ${run('withdraw CHANGE')}.`],
  ['amend, rebase', `To correct an open change: ${run('revise CHANGE --set PATH=VALUE')}.`],
  ['lgtm, ok, accept, sign, ack, +1', `To approve a change: ${run('approve CHANGE')}.`],
  [
    'deny, veto, decline, nack, block',
    `To reject a change: ${run('reject CHANGE --reason TEXT')}.`,
  ],
  ['unapprove', `To revoke your approval: ${run('revoke CHANGE')}.`],
  [
    'merge, apply',
    `A change takes effect with its last approval: ${run('approve CHANGE')}. One that was proposed with --manual needs ${run('activate CHANGE')}.`,
  ],
  ['plan, dry-run', `To see what a change would do: ${run('preview --set PATH=VALUE')}.`],
  ['todo, pending, waiting, mine, reviews', `To see what waits for you: ${run('inbox')}.`],
  [
    'view, describe, inspect, why, explain',
    `To see a change and what it needs: ${run('show CHANGE')}.`,
  ],
  ['ls, dir, tree, find, search', `To list the values under a prefix: ${run('list PREFIX/')}.`],
  ['cat, read, print', `To read a value: ${run('get PATH')}.`],
  [
    'export, dump',
    `${run('get PREFIX/ --format yaml')} prints values as a file, ${run('get / --format paths')} all of them, and ${run('audit export')} the log.`,
  ],
  ['tail, follow', `To follow the changes under a prefix: ${run('watch PREFIX/')}.`],
  [
    'login, logout, signin, auth',
    `There is no login: your key signs each command. ${run('whoami')} shows who you are, and ${run('join INVITATION')} gets you into a cluster.`,
  ],
  ['me, id, can-i, permissions', `To see who you are and what you may do: ${run('whoami')}.`],
  [
    'use, switch, context, config, cluster, clusters',
    `Choose a cluster with --cluster NAME or COUNTERSIGN_CLUSTER. ${run('whoami')} shows the one in use, and names your others.`,
  ],
  [
    'clone, connect, register, enroll, enrol',
    `Ask a member for an invitation, then run ${run('join INVITATION')}.`,
  ],
  ['start, serve, server', `${run('up')} runs all nodes of a folder, and ${run('node')} one.`],
  [
    'run, env',
    `To run a program with values as its environment: ${run('exec PREFIX/ -- PROGRAM')}.`,
  ],
  ['health, ping, info, nodes, members', `To see the nodes and their health: ${run('status')}.`],
  [
    'user, users, group, groups, keys, key list, key ls, person list, person ls, people list',
    `${run('people')} lists people, groups and keys. To change them, see ${run('help team')}.`,
  ],
  [
    'group add, group new, group create, groups add, groups create, groupadd',
    `To create a group: ${run('person groups PERSON... --create GROUP')}.`,
  ],
  ['adduser, useradd, people add', `To add a person: ${run('invite PERSON --group GROUP')}.`],
  ['keygen, key create, key generate', `To create a key: ${run('key new PERSON')}.`],
  ['key rm, key remove, key delete', `To revoke a key: ${run('key revoke KEY')}.`],
  ['rules, policies, policy list, policy ls', `To see the rules: ${run('policy show')}.`],
  [
    'policy set, policy add, policy edit, policy apply',
    `Edit the file of ${run('policy show NAME > FILE')}, then run ${run('propose --set-file /sys/policies/NAME=FILE')}.`,
  ],
  [
    'secret, secrets, seal, encrypt',
    `To store a secret: ${run('propose --seal PATH=FILE --for SERVICE')}. See also ${run('help sealed')}.`,
  ],
  [
    'lock, unlock, unfreeze',
    `${run('freeze add')} blocks changes, and ${run('freeze lift')} ends that.`,
  ],
  [
    'pause, resume, rollout',
    `To steer a rollout: ${run('stage pause CHANGE')}, ${run('stage resume CHANGE')}.`,
  ],
  ['standing, preapprove', `${run('allow')} lists and creates standing approvals.`],
  ['extend', `To extend a temporary change: ${run('propose --extend CHANGE --for 2h')}.`],
  ['release, ship', `To have an artifact approved: ${run('gate ARTIFACT --for TARGET')}.`],
  [
    'verify',
    `${run('audit verify FILE')} checks a receipt, and ${run('verify-artifact')} an artifact.`,
  ],
  [
    'change, changes list, changes ls',
    `${run('changes')} lists the changes, and ${run('show CHANGE')} shows one.`,
  ],
]

/** The next step for each guess of one or two words. */
export const guessedWords: ReadonlyMap<string, string> = new Map(
  advice.flatMap(([guesses, next]) => guesses.split(', ').map((guess) => [guess, next] as const)),
)

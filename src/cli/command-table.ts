/** Every command by its name, in the groups that the help shows. Its code is loaded only when it is called. */
import type { CommandModule } from './command-module.js'
import type { PersonEditName } from './people/edit-person.js'
import type { DecisionWord } from './present/review.js'

export interface CommandRow {
  readonly summary: string
  /** What to type after `countersign`; it ends the command's help. */
  readonly examples?: readonly string[]
  /** For programs; the help does not list it. */
  readonly isHidden?: true
  /** Its result is data: a value, a file, a script or a stream of values. It is never wrapped. */
  readonly printsData?: true
  readonly load?: () => Promise<CommandModule>
  readonly commands?: CommandRows
}

export type CommandRows = Readonly<Record<string, CommandRow>>

/** A command that signs one word about changes. `option`: flag and meaning of the remark that travels with it. */
const decision =
  (word: DecisionWord, option?: readonly [flag: string, meaning: string], remark = '') =>
  async (): Promise<CommandModule> => {
    const { defineDecision } = await import('./changes/decide.js')
    return {
      define(command, open) {
        defineDecision(command, open, word, option)
        if (remark !== '') command.addHelpText('after', remark)
      },
    }
  }

/** A command that alters one field of a person. */
const personEdit = (name: PersonEditName) => async (): Promise<CommandModule> => {
  const { definePersonEdit } = await import('./people/edit-person.js')
  return {
    define(command, open) {
      definePersonEdit(command, open, name)
    },
  }
}

const emergencyRemark = `
An emergency takes effect with few approvals. Others have to stand behind it within the time that its rule
gives, or it is undone. \`countersign status\` names those that wait.`
const pauseRemark = `
Whoever has the change keeps it, and nobody else gets it until \`stage resume\`. It takes the word of those who
may take the change back; \`rollback\` does that.`

const setUp: CommandRows = {
  init: {
    summary: 'make the material of a new cluster: CA, certificates, keys, genesis',
    examples: [
      'init',
      'init --example',
      'init --person alice.key-request.json --person bob.key-request.json --person carol.key-request.json --yes',
      'init --genesis-file founding.yaml --node node-1=10.0.0.11',
    ],
    load: () => import('./commands/init.js'),
  },
  genesis: {
    summary: 'show what the cluster was founded with, and the short code that everybody compares',
    examples: ['genesis', 'genesis /var/lib/countersign/node-1/genesis.json'],
    load: () => import('./commands/genesis.js'),
  },
  up: {
    summary: 'run the nodes of this directory in one terminal',
    examples: ['up', 'up node-1 node-2'],
    load: () => import('./commands/up.js'),
  },
  node: {
    summary: 'run one node in this process; add, replace, remove, list nodes',
    examples: ['node --config .countersign/nodes/node-1/node.json'],
    load: () => import('./commands/node.js'),
    commands: {
      add: {
        summary: 'make the material of a new node and propose it as a member',
        examples: ['node add node-4 --as alice --peer 10.0.0.14:7100'],
        load: () => import('./commands/node-add.js'),
      },
      replace: {
        summary: 'propose a new node in the place of another, in one change',
        examples: ['node replace node-2 --as alice --with node-6 --peer 10.0.0.16:7100'],
        load: () => import('./commands/node-replace.js'),
      },
      move: {
        summary: 'propose the new address of a node that has moved',
        examples: [
          'node move node-2 --as alice --to 10.0.0.13',
          'node move node-2 --as alice --to db2.example:7100:7200:7300',
        ],
        load: () => import('./commands/node-move.js'),
      },
      remove: {
        summary: 'propose that a node is no member any more',
        examples: ['node remove node-4 --as alice'],
        load: () => import('./commands/node-remove.js'),
      },
      list: {
        summary: 'the nodes by the approved documents, and what each says of itself',
        examples: ['node list'],
        load: () => import('./commands/node-list.js'),
      },
    },
  },
  status: {
    summary: 'show every node: role, term, lag, state digest',
    examples: ['status', 'status --json'],
    load: () => import('./commands/status.js'),
  },
  top: {
    summary: 'watch the cluster live: nodes, rates, open changes, stages, incidents',
    examples: ['top', 'top --once', 'top --json --every 5s'],
    printsData: true,
    load: () => import('./commands/top.js'),
  },
  transfer: {
    summary: 'hand leadership over to another node, for maintenance of the leader',
    examples: ['transfer --to node-2'],
    load: () => import('./commands/transfer.js'),
  },
  backup: {
    summary: 'copy everything that a cluster could be made again from, checked while it is copied',
    examples: ['backup /backups/shop', 'backup /backups/shop --from http://10.0.0.12:7300/tlog'],
    load: () => import('./commands/backup.js'),
    commands: {
      verify: {
        summary: 'judge a backup completely, offline',
        examples: ['backup verify /backups/shop'],
        load: () => import('./commands/backup-verify.js'),
      },
    },
  },
  restore: {
    summary: 'make a cluster again whose nodes are lost: from a backup, or from what survives',
    commands: {
      prepare: {
        summary: 'make the material of new nodes, and the document that people have to sign',
        examples: [
          'restore prepare --backup /backups/shop --node node-4=10.0.0.14 --node node-5=10.0.0.15 --node node-6=10.0.0.16 --reason "Fire in the data centre"',
          'restore prepare --survivor nodes/node-3/node.json --node node-4=10.0.0.14 --reason "Two of three disks are gone"',
        ],
        load: () => import('./commands/restore-prepare.js'),
      },
      sign: {
        summary: 'look at what would be restored, what is lost, and sign it',
        examples: ['restore sign --as alice', 'restore sign restore.json --as bob --backup mine'],
        load: () => import('./commands/restore-sign.js'),
      },
      finish: {
        summary: 'found the new nodes, once enough people have signed',
        examples: ['restore finish --backup /backups/shop'],
        load: () => import('./commands/restore-finish.js'),
      },
    },
  },
  certificate: {
    summary: 'renew certificates while the nodes run, and replace the CA',
    commands: {
      renew: {
        summary: 'make new certificates for nodes and edges; running ones take them up',
        examples: [
          'certificate renew',
          'certificate renew node-2 --ca-key /media/offline/ca.key.pem',
          'certificate renew edge.pem',
        ],
        load: () => import('./commands/certificate-renew.js'),
      },
      'new-ca': {
        summary: 'make a new CA that is trusted beside the old one',
        examples: ['certificate new-ca'],
        load: () => import('./commands/certificate-new-ca.js'),
      },
      'drop-ca': {
        summary: 'trust the old CA no more, once every node has a certificate of the new one',
        examples: ['certificate drop-ca'],
        load: () => import('./commands/certificate-drop-ca.js'),
      },
    },
  },
  witness: {
    summary: 'run a witness: cosign the checkpoints of logs that only grow',
    examples: ['witness --config witness/witness.yaml'],
    printsData: true,
    load: () => import('./commands/witness.js'),
    commands: {
      init: {
        summary: 'make key, configuration and state of a new witness',
        examples: ['witness init witness --name witness.example.com/one'],
        load: () => import('./commands/witness-init.js'),
      },
    },
  },
  edge: {
    summary: 'run an edge: a copy of the configuration that serves when the cluster is gone',
    examples: [
      'edge --data edge',
      'edge --data edge --join 10.0.0.1:7200,10.0.0.2:7200 --genesis genesis.json --ca ca.pem',
    ],
    load: () => import('./commands/edge.js'),
    commands: {
      certificate: {
        summary: 'make a certificate of the cluster for the gRPC port of an edge',
        examples: ['edge certificate edge-1.example 10.0.1.1 --out edge-1'],
        load: () => import('./commands/edge-certificate.js'),
      },
    },
  },
}

const changing: CommandRows = {
  propose: {
    summary: 'sign and send a new change',
    examples: [
      'propose --as alice --set /prod/payments/timeout_ms=2500 --title "Raise the timeout"',
      'propose --as alice --file change.yaml --yes',
      'propose --as alice --set-file /sys/policies/prod=prod.yaml --reason "Stricter rules"',
      'propose --as alice --set /prod/payments/pool=40 --title "A larger pool" --stage 10%:5m --stage region=eu:10m --stage 100%:15m',
      'propose --as alice --seal /prod/payments/token=token.txt --for payments --title "A new token"',
      'propose --as alice --emergency --set /prod/payments/enabled=false --reason "Charged twice"',
    ],
    load: () => import('./commands/propose.js'),
  },
  preview: {
    summary: 'the difference, who must approve, and the risk, without writing anything',
    examples: ['preview --as alice --set /prod/payments/timeout_ms=2500'],
    load: () => import('./commands/preview.js'),
  },
  revise: {
    summary: 'sign and send the next revision of a change, on the current base',
    examples: ['revise b634 --as alice --set /prod/payments/timeout_ms=2000'],
    load: () => import('./commands/revise.js'),
  },
  approve: {
    summary: 'look at a change and sign an approval of exactly this content',
    examples: ['approve b634 --as bob', 'approve b634 c43f 58cd --as bob'],
    load: decision('approve', ['--comment <text>', 'a remark that travels with the approval']),
  },
  reject: {
    summary: 'say no, with a reason',
    examples: ['reject b634 --as bob --reason "Not before the weekend"'],
    load: decision('reject', ['--reason <text>', 'why not; mandatory']),
  },
  revoke: {
    summary: 'take your own approval back',
    examples: ['revoke b634 --as bob'],
    load: decision('revoke'),
  },
  withdraw: {
    summary: 'close a change that you proposed',
    examples: ['withdraw b634 --as alice'],
    load: decision('withdraw'),
  },
  activate: {
    summary: 'put an approved change of manual mode into effect',
    examples: ['activate b634 --as alice'],
    load: decision('activate'),
  },
  rollback: {
    summary: 'take an active change back: by the way back approved with it, or by a new change',
    examples: ['rollback b634 --as dave', 'rollback b634 --as alice --propose'],
    load: () => import('./commands/rollback.js'),
  },
  stage: {
    summary: 'hold a change back that goes out in stages, or let it go on',
    commands: {
      pause: {
        summary: 'let no further stage begin',
        examples: ['stage pause b634 --as dave --comment "Looking at the error rate"'],
        load: decision('pause', undefined, pauseRemark),
      },
      resume: {
        summary: 'let the next stages begin again',
        examples: ['stage resume b634 --as dave'],
        load: decision('resume'),
      },
    },
  },
  freeze: {
    summary: 'let nothing take effect for a while: holidays, a launch',
    commands: {
      add: {
        summary: 'propose a freeze of some paths, from when to when',
        examples: [
          'freeze add /prod/** --as alice --from "friday 18:00" --until "monday 8:00" --reason "Holidays"',
          'freeze add /prod/payments/ --as alice --for "3 days" --reason "Black Friday"',
        ],
        load: () => import('./commands/freeze-add.js'),
      },
      list: {
        summary: 'what is frozen now, and what will be',
        examples: ['freeze list'],
        load: () => import('./commands/freeze-list.js'),
      },
      lift: {
        summary: 'propose to end a freeze early',
        examples: ['freeze lift freeze-2026-12-24 --as alice'],
        load: () => import('./commands/freeze-lift.js'),
      },
    },
  },
  ratify: {
    summary: 'stand behind an emergency that took effect with few approvals',
    examples: ['ratify b634 --as carol'],
    load: decision('ratify', undefined, emergencyRemark),
  },
  import: {
    summary: 'propose what files of .env, JSON or YAML say, in as many changes as it takes',
    examples: [
      'import shop.env --below /prod/shop/ --as alice --dry-run',
      'import config/ --below /prod/ --as alice --prune',
    ],
    load: () => import('./commands/import.js'),
  },
}

const reading: CommandRows = {
  changes: {
    summary: 'list changes, newest first',
    examples: ['changes --open', 'changes --path /prod/payments/'],
    load: () => import('./commands/changes.js'),
  },
  show: {
    summary: 'one change: content, approvals, why it is blocked and who can unblock it',
    examples: ['show b634'],
    load: () => import('./commands/show.js'),
  },
  diff: {
    summary: 'what a change alters, computed from the signed bytes',
    examples: ['diff b634'],
    load: () => import('./commands/diff.js'),
  },
  get: {
    summary: 'the value at a path',
    examples: [
      'get /prod/payments/timeout_ms',
      'get /prod/payments/timeout_ms --proven',
      'get /prod/payments/pool --unit payments-7 --label region=eu',
    ],
    printsData: true,
    load: () => import('./commands/get.js'),
  },
  list: {
    summary: 'the paths and values below a prefix',
    examples: ['list /prod/', 'list /prod/ --unit payments-7'],
    load: () => import('./commands/list.js'),
  },
  watch: {
    summary: 'print every activation below a prefix as it happens',
    examples: [
      'watch /prod/payments/ --proven --initial',
      'watch /prod/payments/ --unit payments-7 --label region=eu',
    ],
    printsData: true,
    load: () => import('./commands/watch.js'),
  },
  history: {
    summary: 'who changed a path, when, approved by whom',
    examples: ['history /prod/payments/timeout_ms'],
    printsData: true,
    load: () => import('./commands/history.js'),
  },
  blame: {
    summary: 'rank the latest changes by how likely each made a service sick, and say why',
    examples: ['blame shop --at 2026-12-17T09:30:00Z --samples samples.json'],
    load: () => import('./commands/blame.js'),
  },
  incident: {
    summary: 'changes that were blamed for harm or taken back',
    commands: {
      list: {
        summary: 'list them, newest first',
        examples: ['incident list'],
        load: () => import('./commands/incident-list.js'),
      },
      show: {
        summary: 'one of them: what happened when, what the detectors saw, where it is proved',
        examples: ['incident show b634', 'incident show b634 --html incident.html'],
        load: () => import('./commands/incident-show.js'),
      },
    },
  },
  clock: {
    summary: 'the time that the cluster goes by',
    commands: {
      'set-back': {
        summary: 'propose to set it back, after clocks of the nodes were ahead',
        examples: ['clock set-back --as alice'],
        load: () => import('./commands/clock-set-back.js'),
      },
    },
  },
  autopilot: {
    summary: 'what nodes do by themselves about a sick one among them',
    commands: {
      show: {
        summary: 'who is isolated and why, who stands by, and what has helped so far',
        examples: ['autopilot show', 'autopilot show --json'],
        load: () => import('./commands/autopilot-show.js'),
      },
    },
  },
  federate: {
    summary: 'propose here what took effect in other clusters, with their proof',
    examples: ['federate eu=../eu/.countersign --as courier --yes'],
    load: () => import('./commands/federate.js'),
  },
  federation: {
    summary: 'clusters whose changes may be proposed here with proof',
    commands: {
      describe: {
        summary: 'print what another cluster needs to know of this one',
        examples: [
          'federation describe --carry /prod/payments/ --after 24h --dir ../eu/.countersign > eu.json',
        ],
        printsData: true,
        load: () => import('./commands/federation-describe.js'),
      },
      status: {
        summary: 'where each change stands in other clusters, and here',
        examples: ['federation status eu=../eu/.countersign'],
        load: () => import('./commands/federation-status.js'),
      },
    },
  },
  check: {
    summary: 'judge the values of a configuration file beside others that are known to be good',
    examples: ['check redis.conf --system redis --valid ./known-good'],
    load: () => import('./commands/check.js'),
  },
  signal: {
    summary: 'the signals that policies watch, as each node has collected them',
    commands: {
      list: {
        summary: 'every signal: its latest value, and what is missing',
        examples: ['signal list'],
        load: () => import('./commands/signal-list.js'),
      },
      show: {
        summary: 'one signal on each node and from each source, with its past',
        examples: ['signal show error-rate'],
        load: () => import('./commands/signal-show.js'),
      },
      post: {
        summary: 'sign what a service has measured, and give it to every node',
        examples: ['signal post error-rate=0.2 --as prober'],
        load: () => import('./commands/signal-post.js'),
      },
    },
  },
  detect: {
    summary: 'tell when a node would have noticed something in measurements of a signal',
    examples: ['detect latency.csv --direction up --unit ms'],
    load: () => import('./commands/detect.js'),
  },
  receipt: {
    summary: 'get the file that proves to others that a change took effect, and who agreed',
    examples: ['receipt b634 --out receipt.json'],
    printsData: true,
    load: () => import('./commands/receipt.js'),
  },
  audit: {
    summary: 'check receipts and proofs of a log, prove out of a mirror of it, follow it',
    commands: {
      verify: {
        summary: 'check a receipt or a .tlog-proof file by what you trust, offline',
        examples: ['audit verify receipt.json --genesis genesis.json'],
        load: () => import('./commands/audit-verify.js'),
      },
      policy: {
        summary: 'print the trust policy of a cluster, for those who judge its log',
        examples: ['audit policy --genesis genesis.json > policy'],
        printsData: true,
        load: () => import('./commands/audit-policy.js'),
      },
      verifier: {
        summary: 'print a program of one file that checks receipts with Node alone',
        examples: ['audit verifier > verify.mjs'],
        printsData: true,
        load: () => import('./commands/audit-verifier.js'),
      },
      proof: {
        summary: 'prove out of a mirror that an entry stands in a log, or that the log grew',
        examples: ['audit proof mirror --index 2 --out entry-2.tlog-proof'],
        printsData: true,
        load: () => import('./commands/audit-proof.js'),
      },
      monitor: {
        summary: 'follow a log into a mirror, and raise an alarm when it contradicts itself',
        examples: ['audit monitor http://127.0.0.1:7301/tlog --policy policy --mirror mirror'],
        load: () => import('./commands/audit-monitor.js'),
      },
      replay: {
        summary: "judge a cluster's whole log again: every signature, every policy, every state",
        examples: ['audit replay mirror --genesis genesis.json'],
        load: () => import('./commands/audit-replay.js'),
      },
      export: {
        summary:
          'write the leaves of a log as JSON lines, OCSF, CEF or syslog, or check such a file',
        examples: ['audit export mirror --format ocsf --out leaves.jsonl'],
        load: () => import('./commands/audit-export.js'),
      },
      fsck: {
        summary: 'check a mirror of a log completely, offline',
        examples: ['audit fsck mirror --policy policy'],
        load: () => import('./commands/audit-fsck.js'),
      },
    },
  },
  drift: {
    summary: 'compare files with what is in effect; the exit code tells',
    examples: ['drift config/ --below /prod/'],
    load: () => import('./commands/drift.js'),
  },
}

const machines: CommandRows = {
  agent: {
    summary: 'write the files that a service reads, and have it read them again',
    examples: ['agent nginx.yaml', 'agent nginx.yaml --once --no-reload'],
    load: () => import('./commands/agent.js'),
  },
  mcp: {
    summary: 'let an AI agent read and propose: a Model Context Protocol server on stdio',
    examples: ['mcp --as deploy-bot --model NAME-AND-VERSION', 'mcp --read-only'],
    load: () => import('./commands/mcp.js'),
  },
}

const governing: CommandRows = {
  people: {
    summary: 'list people, their groups and keys',
    examples: ['people'],
    load: () => import('./commands/people.js'),
  },
  person: {
    summary: 'somebody joins, leaves, or has another name or other groups',
    commands: {
      add: {
        summary: 'propose a person, a key and group memberships in one change',
        examples: [
          'person add dave --as alice --group operators --key-file dave.key-request.json',
          'person add bot --as alice --kind agent --sponsor alice --key-file bot.key-request.json',
          'person add detector-node-4 --as alice --kind service --beside node-4 --group detectors --key-file .countersign/nodes/node-4/detector.key-request.json',
        ],
        load: () => import('./commands/person-add.js'),
      },
      remove: {
        summary: 'propose that somebody has left: person, keys and groups in one change',
        examples: ['person remove bob --as alice --reason "Left the company"'],
        load: () => import('./commands/person-remove.js'),
      },
      groups: {
        summary: 'propose that somebody joins or leaves groups',
        examples: ['person groups bob --as alice --join payments --leave operators'],
        load: () => import('./commands/person-groups.js'),
      },
      rename: {
        summary: 'propose another name for somebody',
        examples: ['person rename bob "Robert Smith" --as alice'],
        load: personEdit('rename'),
      },
      suspend: {
        summary: 'propose that nothing counts that somebody signs, until `person resume`',
        examples: ['person suspend bob --as alice'],
        load: personEdit('suspend'),
      },
      resume: {
        summary: 'propose that a suspended person is back',
        examples: ['person resume bob --as alice'],
        load: personEdit('resume'),
      },
      sponsor: {
        summary: 'propose another human who answers for an agent',
        examples: ['person sponsor deploy-bot carol --as alice'],
        load: personEdit('sponsor'),
      },
    },
  },
  key: {
    summary: 'make, register, replace and revoke keys',
    commands: {
      new: {
        summary: 'make a key pair and the request that asks for its registration',
        examples: ['key new dave', 'key new bob --out bob-laptop.key.pem'],
        load: () => import('./commands/key-new.js'),
      },
      request: {
        summary: 'make the request again for a key that is there',
        examples: ['key request dave --key dave.key.pem --dir shop'],
        load: () => import('./commands/key-request.js'),
      },
      add: {
        summary: 'propose a further key of somebody: a second laptop',
        examples: ['key add bob --as alice --key-file bob-laptop.key-request.json'],
        load: () => import('./commands/key-add.js'),
      },
      replace: {
        summary: 'propose a new key of somebody, and revoke the old one in the same change',
        examples: ['key replace bob --as alice --key-file bob-laptop.key-request.json'],
        load: () => import('./commands/key-replace.js'),
      },
      revoke: {
        summary: 'propose that a key counts for nothing any more: lost, stolen, not needed',
        examples: ['key revoke 0c27a6f1 --as alice --reason "Laptop stolen"'],
        load: () => import('./commands/key-revoke.js'),
      },
      ack: {
        summary: 'acknowledge the log with a newly registered key',
        examples: ['key ack --as dave'],
        load: () => import('./commands/key-ack.js'),
      },
    },
  },
  policy: {
    summary: 'show policies, check a policy file, or see what it would do',
    commands: {
      show: {
        summary: 'the policies in force, as YAML',
        examples: ['policy show prod'],
        printsData: true,
        load: () => import('./commands/policy-show.js'),
      },
      check: {
        summary: 'check a policy file: form, floor, whether people could satisfy it',
        examples: ['policy check prod.yaml'],
        load: () => import('./commands/policy-check.js'),
      },
      'what-if': {
        summary: 'which changes other policies, or a leaving person, would block or void',
        examples: ['policy what-if prod.yaml', 'policy what-if --without alice'],
        load: () => import('./commands/policy-what-if.js'),
      },
    },
  },
  token: {
    summary: 'print a token that proves who reads, for `curl` and programs without our library',
    examples: ['token --as alice'],
    printsData: true,
    load: () => import('./commands/token.js'),
  },
  sealed: {
    summary: 'values that only named services can read (`propose --seal` puts them)',
    commands: {
      list: {
        summary: 'which they are, for whom, and which have to be sealed again',
        examples: ['sealed list /prod/', 'sealed list --for payments'],
        load: () => import('./commands/sealed-list.js'),
      },
      open: {
        summary: 'the plain text of one of them, for a service that has its identity',
        examples: ['sealed open /prod/payments/token --identity payments.identity'],
        load: () => import('./commands/sealed-open.js'),
      },
      key: {
        summary: 'make the identity of a service, and the document that names its recipient',
        examples: ['sealed key payments'],
        load: () => import('./commands/sealed-key.js'),
      },
    },
  },
  schema: {
    summary: 'check a schema, and the values that it would judge',
    commands: {
      check: {
        summary: 'check a schema file: its form, and every value that stands below its paths',
        examples: [
          'schema check limits.yaml',
          'schema check limits.yaml --offline --value new-limits.yaml',
        ],
        load: () => import('./commands/schema-check.js'),
      },
    },
  },
}

const more: CommandRows = {
  completion: {
    summary: 'print what makes bash, zsh or fish complete command lines',
    examples: [
      'completion bash > ~/.local/share/bash-completion/completions/countersign',
      'completion zsh > ~/.zfunc/_countersign',
      'completion fish > ~/.config/fish/completions/countersign.fish',
    ],
    printsData: true,
    load: () => import('./commands/completion.js'),
  },
  complete: {
    isHidden: true,
    summary: 'what may stand at the end of a command line; shells ask it',
    examples: ['complete -- approve 3f'],
    printsData: true,
    load: () => import('./commands/complete.js'),
  },
  version: {
    summary: 'print the version',
    examples: ['version'],
    load: () => import('./commands/version.js'),
  },
}

export const commandGroups: readonly { readonly title: string; readonly commands: CommandRows }[] =
  [
    { title: 'Set up and run:', commands: setUp },
    { title: 'Propose and decide:', commands: changing },
    { title: 'Look:', commands: reading },
    { title: 'For machines:', commands: machines },
    { title: 'People, keys, policies:', commands: governing },
    { title: 'More:', commands: more },
  ]

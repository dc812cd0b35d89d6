/** House rules as a test: none is broken here, and each one reports a bad example. */
import t from 'tap'
import { errorTable } from '../../src/base/error-table.js'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { tidyRules, type Finding, type Tree } from './tidy-rules.js'

const isText = (file: string) => !/\.(png|ico|woff2?|bin|gz)$/.test(file)
const repository: Tree = new Map(
  repositoryFiles().map((file) => [file, isText(file) ? readRepositoryFile(file) : '']),
)

const shown = ({ file, line, sentence }: Finding) => `${file}:${line} ${sentence}`

const command = '\nconst changing: T = {\n  propose: {\n    load,\n  },\n}\n'

/** For each rule a small tree that breaks it, and where. */
const bad: Readonly<Record<string, { readonly tree: Record<string, string>; at: string[] }>> = {
  vagueName: {
    tree: { 'src/server/node/utils.ts': '', 'src/common/a.ts': '', 'src/server/node/fine.ts': '' },
    at: ['src/server/node/utils.ts:1', 'src/common/a.ts:1'],
  },
  openEnds: {
    tree: {
      'src/a.ts': '// TODO later\n// TODO(001) decided\n// FIXME(002) not decided\n',
      'docs/decisions/001-a.md': '',
    },
    at: ['src/a.ts:1', 'src/a.ts:3'],
  },
  deadCode: {
    tree: { 'src/a.ts': '// const a = 1\n// A constant is not code.\n// return f(1)\n//   })\n' },
    at: ['src/a.ts:1', 'src/a.ts:3', 'src/a.ts:4'],
  },
  sleepingTest: {
    tree: { 'test/a.test.ts': "t.skip('a')\nt.test('b', { skip: true })\nt.test('c')\n" },
    at: ['test/a.test.ts:1', 'test/a.test.ts:2'],
  },
  noMachinePath: {
    tree: { 'docs/a.md': 'see /home/me/file\nsee docs/home/file\n', 'x.json': '"/root/.npm"' },
    at: ['docs/a.md:1', 'x.json:1'],
  },
  lockFile: {
    tree: {
      'package-lock.json':
        '"version": "1.0.0",\n"resolved": "https://registry.example/a.tgz",\n"a": "file:../a",\n',
    },
    at: ['package-lock.json:2', 'package-lock.json:3'],
  },
  links: {
    tree: {
      'docs/a.md': '# One two\n[a](b.md) [c](#one-two)\n[d](#three)\n[e](https://example.org)\n',
      'README.md': '[f](docs/a.md#one-two) [g](docs/) [h](doc/)\n',
    },
    at: ['docs/a.md:2', 'docs/a.md:3', 'README.md:1'],
  },
  shownCommands: {
    tree: {
      'package.json': '{"scripts":{"demo":"x"}}',
      'src/cli/command-table.ts': command,
      'a.md': 'npm run demo\nnpm run dmeo\n`countersign propose`\n  countersign purpose\n',
    },
    at: ['a.md:2', 'a.md:4'],
  },
  documentedCommands: {
    tree: { 'src/cli/command-table.ts': command, 'a.md': 'countersign help' },
    at: ['src/cli/command-table.ts:1'],
  },
  contractSuites: {
    tree: { 'src/server/storage/log-store.ts': '' },
    at: ['src/server/storage/log-store.ts:1'],
  },
  testsMirrorSource: {
    tree: {
      'src/core/raft/log.ts': '',
      'test/core/raft/log.test.ts': '',
      'test/system/process/up.test.ts': '',
      'test/core/raft/voting/vote.test.ts': '',
      'test/paxos/a.test.ts': '',
      'test/loose.ts': '',
    },
    at: ['test/core/raft/voting/vote.test.ts:1', 'test/paxos/a.test.ts:1', 'test/loose.ts:1'],
  },
  decisions: {
    tree: {
      'docs/decisions/001-a.md': '# 001 A\n',
      'docs/decisions/001-b.md': '# 001 B\n',
      'docs/decisions/2-c.md': '# 2 C\n',
      'docs/decisions/003-d.md': '# D\n',
    },
    at: ['docs/decisions/001-b.md:1', 'docs/decisions/2-c.md:1', 'docs/decisions/003-d.md:1'],
  },
  citedDecisions: {
    tree: {
      'src/a.ts': '// docs/decisions/001-a.md\n// docs/decisions/009\n',
      'docs/decisions/001-a.md': '',
    },
    at: ['src/a.ts:2'],
  },
  citedPages: {
    tree: {
      'src/a.ts': "/** See docs/a.md. */\n// As notes.md says.\nconst page = 'notes.md'\n",
      'proto/a.proto': '// The rule of notes.md 2.6.\n',
      'docs/a.md': '',
    },
    at: ['src/a.ts:2', 'proto/a.proto:1'],
  },
  printedPages: {
    tree: {
      'src/a.ts': "'docs/a.md#one'\n'docs/a.md#old'\n'docs/a.md#two'\n'docs/b.md'\n'docs/c.md'\n",
      'docs/a.md': '<a id="old"></a>\n# One\n',
    },
    at: ['src/a.ts:3', 'src/a.ts:4', 'src/a.ts:5'],
  },
  namedPaths: {
    tree: {
      'src/core/a.ts': '',
      'test/a.ts':
        "read('src/core/a.js')\nread('src/core/b.ts')\n// As in src/core/.\nscan('src/old/')\nget('/test/a/b')\n",
      'docs/a.md': 'node dist/src/core/a.js\nnode dist/test/old/b.js\n',
    },
    at: ['test/a.ts:2', 'test/a.ts:4', 'docs/a.md:2'],
  },
  indexedPages: {
    tree: {
      'docs/README.md': '[A](a.md)\n',
      'docs/a.md': '# A\n',
      'docs/b.md': '# B\n',
    },
    at: ['docs/b.md:1'],
  },
  plainWords: {
    tree: {
      'docs/a.md': 'Roll it back.\nThere is a way back.\nAll units restart.\n',
      'src/cli/a.ts': "// Whoever reads this\nnote('node-1 fares badly')\nconst sick = 'sick'\n",
      'src/core/state-machine/a.ts': "refuse('The base has moved')\n",
    },
    at: ['docs/a.md:2', 'docs/a.md:3', 'src/cli/a.ts:2'],
  },
  plainNames: {
    tree: {
      'src/a.ts': 'const { wayBack: rollback } = change\nconst { wayBack } = change\n',
      'src/web/a.tsx': 'const a = <Row seats={change.seats} />\n',
      'cluster/a.ts': 'class A {\n  #judgeNode() {}\n  isWell = isWellFormed(Math.floor(1))\n}\n',
      'scripts/a.js': "print({ floor: 2, amended: 'sick' })\nprint({ floorMax: 2 })\n",
    },
    at: ['src/a.ts:2', 'src/web/a.tsx:1', 'cluster/a.ts:2', 'cluster/a.ts:3', 'scripts/a.js:2'],
  },
  distinctTypes: {
    tree: {
      'src/a.ts': 'export interface Verdict {}\ntype Row = 1\n',
      'src/b.ts': 'export type Row = 1\nexport class Verdict {}\n',
      'test/a.ts': 'export type Row = 1\n',
    },
    at: ['src/b.ts:2'],
  },
  plainComments: {
    tree: {
      'src/a.ts': '/**\n * Fine.\n * Whoever reads this.\n */\nconst sick = 1 // set lately\n',
      'src/web/a.tsx': 'const a = <p>\n// sick\n{/* sick */}\n</p>\n',
      'cluster/a.ts': 'f(() => {\n  // There is no way back.\n})\n',
      'scripts/a.js': 'run()\n// Starts anew.\n',
      'test/a.test.ts': "f('// sick', `${a} // sick`, /[/*] sick/)\n// It is taken back.\n",
    },
    at: [
      'src/a.ts:3',
      'src/a.ts:5',
      'src/web/a.tsx:3',
      'cluster/a.ts:2',
      'scripts/a.js:2',
      'test/a.test.ts:2',
    ],
  },
}

await t.test('no house rule is broken', async (t) => {
  for (const [name, rule] of Object.entries(tidyRules)) {
    t.same(rule(repository).map(shown), [], name)
  }
})

await t.test('every house rule reports its bad example', async (t) => {
  for (const [name, rule] of Object.entries(tidyRules)) {
    const example = bad[name]
    if (example === undefined) {
      t.fail(`${name} has no bad example`)
      continue
    }
    const found = rule(new Map(Object.entries(example.tree)))
    t.same(
      found.map(({ file, line }) => `${file}:${line}`),
      example.at,
      name,
    )
  }
})

await t.test('an old word is answered with the better one', async (t) => {
  const found = tidyRules['plainWords']?.(new Map([['a.md', 'It was taken back.']]))
  t.same(found?.map(shown), ['a.md:1 Instead of "taken back" write: roll back.'])
})

await t.test('docs/reference/errors.md and the table of codes name the same codes', async (t) => {
  const page = repository.get('docs/reference/errors.md') ?? ''
  const listed = [...page.matchAll(/^- `([A-Z_]+)`/gm)].map((match) => match[1])
  const rows = Object.entries(errorTable)
  const returned = rows.flatMap(([code, row]) => (row.isReserved === true ? [] : code))
  t.same(listed.sort(), returned.sort())
})

await t.test('what is generated is marked for reviewers', async (t) => {
  const marked = repository.get('.gitattributes') ?? ''
  for (const place of [
    'docs/reference/errors.md',
    'docs/reference/configuration.md',
    'docs/reference/metrics.md',
    'docs/reference/limits.md',
  ]) {
    t.match(marked, place, place)
  }
})

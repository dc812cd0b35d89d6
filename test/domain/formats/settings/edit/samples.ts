/** Files with many of the forms that their formats allow. Each comment line with "note" must survive every edit. */
import type { SettingsFormat } from '../../../../../src/domain/formats/index.js'

const yaml = `# note 1
---
# note 2
image:
    name: 'shop'   # the image
    # note 3
    tag: "1.10"
    empty:
    unset: # later
    typed: !!str 12

limits: {}
    # note 4
script: | # runs first
  echo one
  # no comment

  echo two

# note 5
folded: >-
    one two three
    four five

    six
kept: |+
  text

stated: |2
    deep
  flat
below:
  a long text
  of two lines
hosts:
# note 6
- name: a # first
  # note 7
  ports: [80, 443, ]
  text: |
    inside
-   name: b
    labels: { tier: web, "x":1, none: }
- - 1
  - - 2
    - 3
- # alone
  name: c
-
  # note 8
- [k: v, 2]
flow: [
  one, # 1
  {two: 2,
   three: 3}
]
? explicit
: value
...
`

const anchors = `port: &port 80
base: &base # shared
  # note 1
  pool: 5
  port: *port
  tls: &tls {verify: true, list: &list [&one a, *one]}
more: &more
  <<: *tls
  &key level: 1
copy: *base
web:
  first: 1
  # note 2
  <<: [*base, *more]
  pool: 6
jobs:
  - <<: *more
    *key : 2
  - *tls
  - &job
    list: *list
  - {<<: *job, port: &port 81}
inline:
  <<: &inner
    port: *port
last: *inner
`

const json = `// note 1
{
\t/* note 2
\t   goes on */
\t"options": {
\t\t"target": "es2022", /* why */
\t\t// "strict": true,
\t\t"lib": ["dom", /* old */ "es5"],
\t\t"none": {},
\t\t"later": [
\t\t\t// nothing, yet
\t\t],
\t},

\t// note 3
\t"rows": [1.0, 2, // first
\t\t3, 4 // second
\t],
\t"joined": [{
\t\t"id": 1
\t}, { "id": 2 }],
\t"commaFirst": [ 1 // one
\t\t, 2
\t\t, 3
\t] // the end
}
`

const toml = `# note 1
title = 'shop' # the name
a.x = 0x10
when = 1979-05-27 07:32:00Z
a . "y z".w = 1.0

[tool.one]
  # note 2
  text = """
[no header]
# no comment
"""
  raw = '''x'''

# note 3
[needs] # sorted
log = { version = "1", more.a = 1, features = ["x", 'y'], more.b = {} }
list = [
  1, # one
  [2, 3],
]
deep.on = true

[[bin]]
name = "a"
[tool.two]
[bin.env]
k = 1
# note 4

[[bin]]
name = "b"
[[bin.steps]]
run = 1
[needs.deep.inner]
[late.inner]
i = 1
[late]
o = 1
`

const env = `#!/bin/sh
# note 1
export HOST=db.test # primary
  PORT = 5432
EMPTY=
UNSET= # later

# note 2
KEY="line one
# no comment
line two"
SINGLE='a b'
TICK=\`x\`
URL=\${HOST}/path
`

const properties = `# note 1
a.b = 1  
c\\ d: größe
blank value
alone
empty = 

! note 2
list=one,\\
     two,\\
     #three
`

const ini = `; note 1
top = 1

[server] ; main
port      = 3306
skip-locks
# note 2
name      = "a ; b"
empty =
needs =
    one
    # note 3
    two

    three

; note 4
[empty]
[tabs]
\ta: 1
\tb='x'
c=3
`

const configmap = `apiVersion: v1
kind: ConfigMap
data:
  # note 1
  port: "80"
  mode: off
  app.conf: |
    listen on port eighty
metadata:
  name: shop # note 2
`

export const samples: readonly (readonly [title: string, format: SettingsFormat, text: string])[] =
  [
    ['YAML', 'yaml', yaml],
    ['YAML with anchors', 'yaml', anchors],
    ['JSON', 'json', json],
    ['TOML', 'toml', toml],
    ['env', 'env', env],
    ['docker-env', 'docker-env', '# note 1\nA="x" # y\n  B=\n\n# note 2\nC= 3 \n'],
    ['properties', 'properties', properties],
    ['INI', 'ini', ini],
    ['a ConfigMap', 'configmap', configmap],
  ]

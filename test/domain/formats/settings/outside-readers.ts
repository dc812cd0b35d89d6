/** Asks programs that are not ours what they see in files. One process reads all files of a format. */
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'

const run = promisify(execFile)

export type ReadOutside = 'json' | 'yaml' | 'toml' | 'ini' | 'configmap' | 'env' | 'properties'

const python = '/usr/bin/python3'

/** Returns why the reader of a format cannot be used here, or false. */
export function missingReader(format: ReadOutside): Promise<string | false> {
  const [program, ...words] = probes[format]
  return run(program, words).then(
    () => false,
    () => `"${probes[format].join(' ')}" fails`,
  )
}

const probes: Readonly<Record<ReadOutside, readonly [string, ...string[]]>> = {
  json: [python, '-c', 'import json'],
  yaml: [python, '-c', 'import yaml'],
  configmap: [python, '-c', 'import yaml'],
  toml: [python, '-c', 'import tomllib'],
  ini: [python, '-c', 'import configparser'],
  env: ['sh', '-c', 'env -0'],
  properties: ['javac', '-version'],
}

/** Returns for each text its names and values in order. A value that is no string is `{type: how it prints}`. */
export async function seenBy(
  format: ReadOutside,
  texts: readonly string[],
  below: string,
): Promise<readonly unknown[]> {
  const cwd = await mkdtemp(path.join(below, 'read-'))
  const files = texts.map((_, at) => path.join(cwd, String(at)))
  for (const [at, file] of files.entries()) await writeFile(file, texts[at] ?? '')
  if (format === 'env') {
    const script = 'for file; do (set -a; . "$file"; env -0) > "$file.seen"; done'
    await run('/bin/sh', ['-c', script, 'sh', ...files], { cwd, env: {} })
    return Promise.all(
      files.map(async (file) => variablesIn(await readFile(`${file}.seen`, 'utf8'))),
    )
  }
  if (format === 'properties') await writeFile(path.join(cwd, 'Reader.java'), inJava)
  const [program, ...words] =
    format === 'properties' ? (['java', 'Reader.java'] as const) : [python, '-c', inPython, format]
  const { stdout } = await run(program, [...words, ...files], { cwd, maxBuffer: Infinity })
  return stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)
}

function variablesIn(listed: string): readonly (readonly string[])[] {
  return listed
    .split('\0')
    .filter((each) => !/^((PWD|OLDPWD|SHLVL|_|NODE_V8_COVERAGE)=|$)/.test(each))
    .sort()
    .map((each) => [each.slice(0, each.indexOf('=')), each.slice(each.indexOf('=') + 1)])
}

const inPython = `
import configparser, json, sys
def load(kind, text):
    if kind == 'json': return json.loads(text)
    if kind == 'toml':
        import tomllib
        return tomllib.loads(text)
    if kind == 'ini':
        parser = configparser.ConfigParser(interpolation=None, allow_no_value=True)
        parser.optionxform = str
        parser.read_string(text)
        return {name: dict(parser[name]) for name in parser.sections()}
    import yaml
    return yaml.safe_load(text) if kind == 'yaml' else yaml.safe_load(text)['data']
def shown(value):
    if isinstance(value, dict): return [[shown(name), shown(item)] for name, item in value.items()]
    if isinstance(value, list): return {'list': [shown(item) for item in value]}
    return value if isinstance(value, str) else {type(value).__name__: str(value)}
for file in sys.argv[2:]:
    print(json.dumps(shown(load(sys.argv[1], open(file, encoding='utf-8').read()))))
`

const inJava = String.raw`
import java.io.*;
import java.util.*;
public class Reader {
  static String quoted(Object text) {
    var out = new StringBuilder("\"");
    for (char each : text.toString().toCharArray()) out.append(String.format("\\" + "u%04x", (int) each));
    return out + "\"";
  }
  public static void main(String[] files) throws IOException {
    for (String file : files) {
      var seen = new ArrayList<String>();
      var properties = new Properties() {
        public Object put(Object name, Object value) { return seen.add("[" + quoted(name) + "," + quoted(value) + "]"); }
      };
      try (var bytes = new FileInputStream(file)) { properties.load(new InputStreamReader(bytes, "UTF-8")); }
      System.out.println(seen);
    }
  }
}
`

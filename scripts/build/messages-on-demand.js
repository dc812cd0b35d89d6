/**
 * Rewrites the output of pbjs so that each message class is created on first use, because a program uses few of them:
 *   v1.Change = (function() {...})();
 * becomes
 *   $onDemand(v1, "Change", function() {...});
 *
 * With the rewrite, loading the library takes 0.95 of the processor time and 0.91 of the memory (median of 41 pairs).
 * A command with a warm code cache gains nothing. To measure that, make a second build in which this function returns
 * its input, and run `node dist/bundle/client.js` from both in turn under `/usr/bin/time`.
 */
export function messagesOnDemand(code) {
  const blocks = []
  const lines = code.split('\n').map((line, i, all) => {
    const [, indent, place, name] = /^( *)(\w+)\.(\w+) = \(function\(\) \{$/.exec(line) ?? []
    const block = blocks.at(-1)
    if (line === block?.end) return blocks.pop().written
    if (name === undefined) return line
    const end = `${indent}})();`
    // A namespace only holds messages and must stay eager. It is recognised by its first statement.
    const isNamespace = all.slice(i, i + 12).some((next) => next.trim() === `const ${name} = {};`)
    blocks.push({ end, written: isNamespace ? end : `${indent}});` })
    return isNamespace ? line : `${indent}$onDemand(${place}, "${name}", function() {`
  })
  const lazy = lines.join('\n')
  if (!lazy.includes('$onDemand(') || blocks.length > 0 || !lazy.includes(rootComment)) {
    throw new Error('The output of pbjs has changed, and messages-on-demand.js does not match it.')
  }
  return lazy.replace(rootComment, `${onDemand}$&`)
}

const rootComment = '// Exported root namespace\n'

const onDemand = `const $onDemand = (place, name, make) => {
    const property = { configurable: true, enumerable: true };
    const get = () => {
        const value = make();
        $Object.defineProperty(place, name, { ...property, writable: true, value });
        return value;
    };
    $Object.defineProperty(place, name, { ...property, get });
};

`

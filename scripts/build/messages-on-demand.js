/**
 * Makes the code of each generated message run when the message is first used, instead of all of it at every start:
 * a command uses few of them. What pbjs writes as
 *   v1.Change = (function() {...})();
 * becomes
 *   $onDemand(v1, "Change", function() {...});
 */
export function madeOnDemand(code) {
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
  return lines.join('\n').replace('// Exported root namespace\n', `${onDemand}$&`)
}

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

/** One metric in Prometheus' text format, version 0.0.4. */
export class MetricFamily {
  readonly name: string;
  readonly kind: "gauge" | "counter" | "histogram";
  readonly help: string;
  readonly labels: readonly string[];

  constructor(name: string, kind: MetricFamily["kind"], help: string, labels: readonly string[]) {
    this.name = name;
    this.kind = kind;
    this.help = help;
    this.labels = labels;
  }

  /** The same metric with one more label. */
  with(label: string): MetricFamily {
    return new MetricFamily(this.name, this.kind, this.help, [...this.labels, label]);
  }

  /** The HELP and TYPE lines. */
  get head(): string {
    return `# HELP ${this.name} ${this.help}\n# TYPE ${this.name} ${this.kind}\n`;
  }

  /** A line with a value. `labels` has the label values in the order of {@link labels}. */
  line(labels: readonly (string | number)[], value: number, suffix = ""): string {
    return `${this.name}${suffix}${this.#labelText(labels)} ${value}\n`;
  }

  /** A line of a histogram: the number of values up to `bound`. */
  bucket(labels: readonly (string | number)[], bound: string, count: number): string {
    const text = this.#labelText(labels).slice(0, -1);
    return `${this.name}_bucket${text}${text === "" ? "{" : ","}le="${bound}"} ${count}\n`;
  }

  #labelText(values: readonly (string | number)[]): string {
    if (values.length === 0) return "";
    let text = "{";
    for (const [index, value] of values.entries()) {
      const shown = typeof value === "number" ? value : escaped(value);
      text += `${index === 0 ? "" : ","}${this.labels[index]}="${shown}"`;
    }
    return `${text}}`;
  }
}

export function gauge(name: string, help: string, labels: readonly string[] = []): MetricFamily {
  return new MetricFamily(name, "gauge", help, labels);
}

export function counter(name: string, help: string, labels: readonly string[] = []): MetricFamily {
  return new MetricFamily(name, "counter", help, labels);
}

function escaped(value: string): string {
  return /[\\"\n]/.test(value)
    ? value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n")
    : value;
}

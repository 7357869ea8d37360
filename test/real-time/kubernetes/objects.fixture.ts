/** The fields of Kubernetes objects that the tests read. */
type Texts = Readonly<Record<string, string>>;

interface Named {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Texts;
    readonly annotations?: Texts;
    readonly deletionTimestamp?: string;
  };
}

interface ContainerStatus {
  readonly ready: boolean;
  readonly restartCount: number;
  readonly state: { readonly terminated?: { readonly exitCode: number } };
}

export interface Pod extends Named {
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly [ContainerStatus];
  };
}

/** The objects by the names of their resources. */
export interface Resources {
  readonly pods: Pod;
  readonly configmaps: Named & { data: Texts };
  readonly secrets: Named & { data: Texts };
  readonly services: Named & { spec: { clusterIP: string; type: string } };
}

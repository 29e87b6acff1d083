import java.util.Map;

import org.apache.camel.component.kubernetes.cluster.KubernetesClusterService;
import org.apache.camel.main.Main;

/** examples/camel with Camel's own elector and its default times, for camel.py: {@code OwnElection NAMESPACE POD}. */
public final class OwnElection {
    private OwnElection() {
    }

    public static void main(String[] arguments) throws Exception {
        KubernetesClusterService service = new KubernetesClusterService();
        service.setKubernetesResourcesNamespace(arguments[0]);
        service.setPodName(arguments[1]);
        service.setClusterLabels(Map.of("app", "control"));

        Main main = new Main(example.Shop.class);
        main.bind("cluster", service);
        main.run();
    }
}

// Checks the Ingresses on standard input with the code that the admission webhook of ingress-nginx
// runs on their hosts and paths. The version in go.mod has the strict rule for path types, which the
// controller applies by default from 1.12.0 on. Do not raise it, because later versions allow dots.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"

	networking "k8s.io/api/networking/v1"
	"k8s.io/ingress-nginx/internal/ingress/inspector"
)

func main() {
	decoder := json.NewDecoder(os.Stdin)
	for {
		var ingress networking.Ingress
		err := decoder.Decode(&ingress)
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			log.Fatal(err)
		}

		if err := errors.Join(inspector.DeepInspect(&ingress), inspector.ValidatePathType(&ingress)); err != nil {
			log.Fatal(err)
		}
		fmt.Println(ingress.Name)
	}
}
